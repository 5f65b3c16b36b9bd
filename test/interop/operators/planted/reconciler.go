// The life of a Database: its finalizer, its entry in the shared directory, and its status.
package main

import (
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
)

const (
	finalizer = "example.com/cleanup"
	nameLabel = "example.com/database"
	// The ConfigMap in which applications look up the Databases of their namespace.
	directoryName = "databases"
)

type reconciler struct {
	client.Client
	live client.Reader
	bug  bug
}

func (r *reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	var db, current Database
	if err := r.Get(ctx, request.NamespacedName, &db); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if r.bug == staleDeletion && db.DeletionTimestamp != nil {
		return ctrl.Result{}, r.finalize(ctx, &db)
	}
	// If the cache is behind, an event follows.
	if err := r.live.Get(ctx, request.NamespacedName, &current); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if current.UID != db.UID || (current.Generation != db.Generation && r.bug != staleScaleDown) {
		return ctrl.Result{}, nil
	}
	if db.DeletionTimestamp != nil {
		return ctrl.Result{}, r.finalize(ctx, &db)
	}
	if current.Status.Phase == "Failed" {
		return ctrl.Result{}, nil
	}
	return ctrl.Result{}, r.converge(ctx, &db)
}

func (r *reconciler) converge(ctx context.Context, db *Database) error {
	if controllerutil.AddFinalizer(db, finalizer) {
		if err := r.Update(ctx, db); err != nil {
			return err
		}
	}
	if err := r.ensureBackup(ctx, db); err != nil {
		return err
	}
	if err := r.resizeVolumes(ctx, db, db.Spec.Replicas); err != nil {
		if r.bug == errorIsFinal && apierrors.IsTimeout(err) {
			return r.setPhase(ctx, db, "Failed")
		}
		return err
	}
	if err := r.ensureSecrets(ctx, db); err != nil {
		return err
	}
	isReady, err := r.ensureServers(ctx, db)
	if err != nil {
		return err
	}
	if err := r.setDirectoryEntry(ctx, db, db.Name+":5432"); err != nil {
		return err
	}
	if isReady {
		return r.setPhase(ctx, db, "Ready")
	}
	return r.setPhase(ctx, db, "Starting")
}

func (r *reconciler) finalize(ctx context.Context, db *Database) error {
	if !controllerutil.RemoveFinalizer(db, finalizer) {
		return nil
	}
	if r.bug == finalizerFirst {
		if err := r.Update(ctx, db); err != nil {
			return err
		}
		return errors.Join(r.setDirectoryEntry(ctx, db, ""), r.resizeVolumes(ctx, db, 0))
	}
	err := r.setDirectoryEntry(ctx, db, "")
	if err != nil && !(r.bug == ignoredConflict && apierrors.IsConflict(err)) {
		return err
	}
	if err := r.resizeVolumes(ctx, db, 0); err != nil {
		return err
	}
	return client.IgnoreNotFound(r.Update(ctx, db))
}

// An empty address removes the entry.
func (r *reconciler) setDirectoryEntry(ctx context.Context, db *Database, address string) error {
	var directory corev1.ConfigMap
	if err := r.live.Get(ctx, client.ObjectKey{Namespace: db.Namespace, Name: directoryName}, &directory); err != nil {
		return err
	}
	if directory.Data[db.Name] == address {
		return nil
	}
	if directory.Data == nil {
		directory.Data = map[string]string{}
	}
	directory.Data[db.Name] = address
	if address == "" {
		delete(directory.Data, db.Name)
	}
	return r.Update(ctx, &directory)
}

func (r *reconciler) setPhase(ctx context.Context, db *Database, phase string) error {
	status := DatabaseStatus{Phase: phase, ObservedGeneration: db.Generation}
	if db.Status == status {
		return nil
	}
	db.Status = status
	return r.Status().Update(ctx, db)
}
