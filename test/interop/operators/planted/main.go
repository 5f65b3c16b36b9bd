// An operator for Databases, on which `keelson chaos operator` is tested. It is correct unless PLANTED_BUG is set.
package main

import (
	"context"
	"os"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
)

func main() {
	ctrl.SetLogger(klog.Background())
	if err := run(); err != nil {
		klog.ErrorS(err, "the operator ends")
		os.Exit(1)
	}
}

func run() error {
	planted, err := plantedBug()
	if err != nil {
		return err
	}
	addToScheme(scheme.Scheme)
	manager, err := ctrl.NewManager(ctrl.GetConfigOrDie(), ctrl.Options{
		Scheme:                  scheme.Scheme,
		LeaderElection:          true,
		LeaderElectionID:        "database-operator",
		LeaderElectionNamespace: "default",
		Metrics:                 server.Options{BindAddress: "0"},
	})
	if err != nil {
		return err
	}
	r := &reconciler{Client: manager.GetClient(), live: manager.GetAPIReader(), bug: planted}
	changed := builder.WithPredicates(predicate.ResourceVersionChangedPredicate{})
	// An immutable ConfigMap cannot be updated. But after a relist, a replaced one arrives as an update.
	settingsEvents := predicate.Funcs{UpdateFunc: func(event.UpdateEvent) bool { return planted != immutableSettings }}
	err = ctrl.NewControllerManagedBy(manager).
		For(&Database{}).
		Owns(&corev1.Secret{}, changed).
		Owns(&corev1.ConfigMap{}, changed).
		Owns(&appsv1.Deployment{}, changed).
		Owns(&batchv1.Job{}, changed).
		Watches(&corev1.ConfigMap{}, handler.EnqueueRequestsFromMapFunc(r.usersOf), builder.WithPredicates(settingsEvents)).
		Complete(r)
	if err != nil {
		return err
	}
	return manager.Start(ctrl.SetupSignalHandler())
}

func (r *reconciler) usersOf(ctx context.Context, settings client.Object) (users []ctrl.Request) {
	var all DatabaseList
	if err := r.List(ctx, &all, client.InNamespace(settings.GetNamespace())); err != nil {
		klog.ErrorS(err, "cannot read the cache")
	}
	for _, db := range all.Items {
		if db.Spec.Settings == settings.GetName() {
			users = append(users, ctrl.Request{NamespacedName: client.ObjectKeyFromObject(&db)})
		}
	}
	return users
}
