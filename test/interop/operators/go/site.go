// The two API versions of Site, and the conversion between them.
package main

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/conversion"
)

const group = "web.example.com"

type Site struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`
	Spec              SiteSpec   `json:"spec"`
	Status            SiteStatus `json:"status,omitzero"`
}

type SiteSpec struct {
	Image    string `json:"image"`
	Replicas *int32 `json:"replicas,omitempty"`
}

type SiteStatus struct {
	ReadyReplicas int32              `json:"readyReplicas,omitempty"`
	Conditions    []metav1.Condition `json:"conditions,omitempty"`
}

type SiteList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Site `json:"items"`
}

// OldSite is the first version: its replicas field has a different name.
type OldSite struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`
	Spec              OldSiteSpec `json:"spec"`
	Status            SiteStatus  `json:"status,omitzero"`
}

type OldSiteSpec struct {
	Image string `json:"image"`
	Count *int32 `json:"count,omitempty"`
}

// Hub says that conversions go through this version.
func (*Site) Hub() {}

func (old *OldSite) ConvertTo(hub conversion.Hub) error {
	site := hub.(*Site)
	site.ObjectMeta, site.Status = old.ObjectMeta, old.Status
	site.Spec = SiteSpec{Image: old.Spec.Image, Replicas: old.Spec.Count}
	return nil
}

func (old *OldSite) ConvertFrom(hub conversion.Hub) error {
	site := hub.(*Site)
	old.ObjectMeta, old.Status = site.ObjectMeta, site.Status
	old.Spec = OldSiteSpec{Image: site.Spec.Image, Count: site.Spec.Replicas}
	return nil
}

func addToScheme(scheme *runtime.Scheme) {
	current := schema.GroupVersion{Group: group, Version: "v1"}
	first := schema.GroupVersion{Group: group, Version: "v1alpha1"}
	scheme.AddKnownTypes(current, &Site{}, &SiteList{})
	scheme.AddKnownTypeWithName(first.WithKind("Site"), &OldSite{})
	metav1.AddToGroupVersion(scheme, current)
	metav1.AddToGroupVersion(scheme, first)
}

func (site *Site) DeepCopyObject() runtime.Object {
	out := *site
	site.ObjectMeta.DeepCopyInto(&out.ObjectMeta)
	out.Spec.Replicas = copied(site.Spec.Replicas)
	out.Status.Conditions = slices.Clone(site.Status.Conditions)
	return &out
}

func (old *OldSite) DeepCopyObject() runtime.Object {
	out := *old
	old.ObjectMeta.DeepCopyInto(&out.ObjectMeta)
	out.Spec.Count = copied(old.Spec.Count)
	out.Status.Conditions = slices.Clone(old.Status.Conditions)
	return &out
}

func (list *SiteList) DeepCopyObject() runtime.Object {
	out := *list
	out.Items = make([]Site, len(list.Items))
	for i := range list.Items {
		out.Items[i] = *list.Items[i].DeepCopyObject().(*Site)
	}
	return &out
}

func copied(number *int32) *int32 {
	if number == nil {
		return nil
	}
	return new(*number)
}
