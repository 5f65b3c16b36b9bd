// The Database kind.
package main

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

type Database struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`
	Spec              DatabaseSpec   `json:"spec"`
	Status            DatabaseStatus `json:"status,omitzero"`
}

type DatabaseSpec struct {
	Replicas int32 `json:"replicas"`
	// The name of an immutable ConfigMap. Without it, defaults apply.
	Settings string `json:"settings"`
	// Asks for one backup.
	Backup bool `json:"backup,omitempty"`
}

type DatabaseStatus struct {
	Phase              string `json:"phase,omitempty"`
	ObservedGeneration int64  `json:"observedGeneration,omitempty"`
}

type DatabaseList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Database `json:"items"`
}

func addToScheme(scheme *runtime.Scheme) {
	version := schema.GroupVersion{Group: "example.com", Version: "v1"}
	scheme.AddKnownTypes(version, &Database{}, &DatabaseList{})
	metav1.AddToGroupVersion(scheme, version)
}

func (db *Database) clone() *Database {
	clone := *db
	db.ObjectMeta.DeepCopyInto(&clone.ObjectMeta)
	return &clone
}

func (db *Database) DeepCopyObject() runtime.Object {
	return db.clone()
}

func (list *DatabaseList) DeepCopyObject() runtime.Object {
	clone := *list
	clone.Items = slices.Clone(list.Items)
	for i := range clone.Items {
		clone.Items[i] = *list.Items[i].clone()
	}
	return &clone
}
