// The objects that a Database owns: two Secrets, its configuration, its servers and its backup.
package main

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
)

func childOf(db *Database, suffix string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: db.Namespace, Name: db.Name + suffix}
}

// ensure creates or patches a child, and says whether it had to.
func (r *reconciler) ensure(ctx context.Context, db *Database, child client.Object, edit func()) (bool, error) {
	result, err := controllerutil.CreateOrPatch(ctx, r.Client, child, func() error {
		if child.GetUID() != "" && !metav1.IsControlledBy(child, db) {
			return fmt.Errorf("%s belongs to an earlier Database", child.GetName())
		}
		edit()
		return controllerutil.SetControllerReference(db, child, r.Scheme())
	})
	return result != controllerutil.OperationResultNone, err
}

// The servers read the password from one Secret, and applications from another.
func (r *reconciler) ensureSecrets(ctx context.Context, db *Database) error {
	server := &corev1.Secret{ObjectMeta: childOf(db, "-server")}
	isNew, err := r.ensure(ctx, db, server, func() {
		if server.Data == nil {
			server.Data = map[string][]byte{"password": []byte(rand.Text())}
		}
	})
	if err != nil || (r.bug == secretPair && !isNew) {
		return err
	}
	application := &corev1.Secret{ObjectMeta: childOf(db, "-client")}
	_, err = r.ensure(ctx, db, application, func() { application.Data = server.Data })
	return err
}

// The servers restart when their configuration changes.
func (r *reconciler) ensureServers(ctx context.Context, db *Database) (isReady bool, err error) {
	var settings corev1.ConfigMap
	err = r.Get(ctx, client.ObjectKey{Namespace: db.Namespace, Name: db.Spec.Settings}, &settings)
	if client.IgnoreNotFound(err) != nil {
		return false, err
	}
	text := "port = 5432\n" + settings.Data["extra"]
	config := &corev1.ConfigMap{ObjectMeta: childOf(db, "-config")}
	isEdited, err := r.ensure(ctx, db, config, func() { config.Data = map[string]string{"server.conf": text} })
	if err != nil {
		return false, err
	}
	servers := &appsv1.Deployment{ObjectMeta: childOf(db, "")}
	_, err = r.ensure(ctx, db, servers, func() {
		isNew := servers.UID == ""
		if isNew {
			labels := map[string]string{nameLabel: db.Name}
			servers.Spec.Selector = &metav1.LabelSelector{MatchLabels: labels}
			servers.Spec.Template.Labels = labels
			servers.Spec.Template.Spec.Containers = []corev1.Container{{Name: "server", Image: "example.com/server:1"}}
		}
		if isNew || isEdited || r.bug != restartOnEdit {
			checksum := fmt.Sprintf("%x", sha256.Sum256([]byte(text)))[:12]
			servers.Spec.Template.Annotations = map[string]string{"example.com/config": checksum}
		}
	})
	return servers.Status.AvailableReplicas > 0, err
}

func (r *reconciler) ensureBackup(ctx context.Context, db *Database) error {
	if !db.Spec.Backup {
		return nil
	}
	reader := r.live
	if r.bug == duplicateBackup {
		reader = r.Client
	}
	labels := map[string]string{"example.com/backup-of": string(db.UID)}
	var jobs batchv1.JobList
	if err := reader.List(ctx, &jobs, client.InNamespace(db.Namespace), client.MatchingLabels(labels)); err != nil {
		return err
	}
	if len(jobs.Items) > 0 {
		return nil
	}
	job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: db.Namespace, GenerateName: db.Name + "-backup-", Labels: labels}}
	job.Spec.Template.Spec = corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyNever,
		Containers:    []corev1.Container{{Name: "backup", Image: "example.com/backup:1"}},
	}
	if err := controllerutil.SetControllerReference(db, job, r.Scheme()); err != nil {
		return err
	}
	return r.Create(ctx, job)
}
