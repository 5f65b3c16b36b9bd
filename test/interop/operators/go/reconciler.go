// Reconciles a Site: its Deployment, its entry in the index, and its status.
package main

import (
	"context"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
)

const (
	home      = "site-system"
	finalizer = group + "/index"
)

type reconciler struct {
	client.Client
	events events.EventRecorder
}

func (r *reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	site := &Site{}
	if err := r.Get(ctx, request.NamespacedName, site); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if !site.DeletionTimestamp.IsZero() {
		return ctrl.Result{}, r.leave(ctx, site)
	}
	if controllerutil.AddFinalizer(site, finalizer) {
		// The write triggers another reconcile.
		return ctrl.Result{}, r.Update(ctx, site)
	}
	if err := r.writeIndex(ctx, func(data map[string]string) { data[keyOf(site)] = site.Spec.Image }); err != nil {
		return ctrl.Result{}, err
	}
	deployment, err := r.writeDeployment(ctx, site)
	if err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{}, r.writeStatus(ctx, site, deployment)
}

func (r *reconciler) leave(ctx context.Context, site *Site) error {
	if !controllerutil.RemoveFinalizer(site, finalizer) {
		return nil
	}
	if err := r.writeIndex(ctx, func(data map[string]string) { delete(data, keyOf(site)) }); err != nil {
		return err
	}
	return r.Update(ctx, site)
}

func keyOf(site *Site) string {
	return site.Namespace + "." + site.Name
}

// The index has no owner reference, so entries are removed by the finalizer.
func (r *reconciler) writeIndex(ctx context.Context, change func(map[string]string)) error {
	index := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: home, Name: "site-index"}}
	_, err := controllerutil.CreateOrUpdate(ctx, r.Client, index, func() error {
		if index.Data == nil {
			index.Data = map[string]string{}
		}
		change(index.Data)
		return nil
	})
	return err
}

func (r *reconciler) writeDeployment(ctx context.Context, site *Site) (*appsv1.Deployment, error) {
	deployment := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: site.Namespace, Name: site.Name}}
	result, err := controllerutil.CreateOrUpdate(ctx, r.Client, deployment, func() error {
		labels := map[string]string{"site": site.Name}
		spec := &deployment.Spec
		spec.Replicas = site.Spec.Replicas
		spec.Selector = &metav1.LabelSelector{MatchLabels: labels}
		spec.Template.Labels = labels
		// Preserve the fields that the server has defaulted.
		if len(spec.Template.Spec.Containers) != 1 {
			spec.Template.Spec.Containers = make([]corev1.Container, 1)
		}
		container := &spec.Template.Spec.Containers[0]
		container.Name, container.Image = "web", site.Spec.Image
		return controllerutil.SetControllerReference(site, deployment, r.Scheme())
	})
	if result == controllerutil.OperationResultCreated {
		r.events.Eventf(site, deployment, corev1.EventTypeNormal, "Created", "Create", "Created deployment %s", site.Name)
	}
	return deployment, err
}

func (r *reconciler) writeStatus(ctx context.Context, site *Site, deployment *appsv1.Deployment) error {
	before := site.DeepCopyObject().(*Site)
	ready := deployment.Status.ReadyReplicas
	condition := metav1.Condition{
		Type:               "Ready",
		Status:             metav1.ConditionFalse,
		Reason:             "Progressing",
		Message:            fmt.Sprintf("%d of %d replicas are ready", ready, *site.Spec.Replicas),
		ObservedGeneration: site.Generation,
	}
	if ready == *site.Spec.Replicas && deployment.Status.Replicas == ready {
		condition.Status, condition.Reason = metav1.ConditionTrue, "AllReady"
	}
	site.Status.ReadyReplicas = ready
	meta.SetStatusCondition(&site.Status.Conditions, condition)
	if equality.Semantic.DeepEqual(before.Status, site.Status) {
		return nil
	}
	return r.Status().Update(ctx, site)
}
