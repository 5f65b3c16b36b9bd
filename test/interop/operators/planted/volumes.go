// The volume claims of a Database. They have no owner, so that only this operator deletes them.
package main

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func (r *reconciler) resizeVolumes(ctx context.Context, db *Database, count int32) error {
	labels := map[string]string{nameLabel: db.Name}
	var claims corev1.PersistentVolumeClaimList
	if err := r.live.List(ctx, &claims, client.InNamespace(db.Namespace), client.MatchingLabels(labels)); err != nil {
		if r.bug != ignoredListError {
			return err
		}
		klog.ErrorS(err, "cannot list the claims")
	}
	missing := map[string]bool{}
	for i := range count {
		missing[claimName(db, i)] = true
	}
	for _, claim := range claims.Items {
		isWanted, isTerminating := missing[claim.Name], claim.DeletionTimestamp != nil
		delete(missing, claim.Name)
		if isWanted && isTerminating {
			return fmt.Errorf("waiting for claim %s to be deleted", claim.Name)
		}
		if !isWanted && !isTerminating {
			if err := client.IgnoreNotFound(r.Delete(ctx, &claim)); err != nil {
				return err
			}
		}
	}
	for i := range count {
		if !missing[claimName(db, i)] {
			continue
		}
		size := corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}
		err := r.Create(ctx, &corev1.PersistentVolumeClaim{
			ObjectMeta: metav1.ObjectMeta{Namespace: db.Namespace, Name: claimName(db, i), Labels: labels},
			Spec: corev1.PersistentVolumeClaimSpec{
				AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
				Resources:   corev1.VolumeResourceRequirements{Requests: size},
			},
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func claimName(db *Database, index int32) string {
	return fmt.Sprintf("%s-data-%d", db.Name, index)
}
