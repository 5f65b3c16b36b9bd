// An operator for Sites built on controller-runtime. One replica is the leader; all serve the webhooks.
package main

import (
	"flag"
	"os"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
)

func main() {
	port := flag.Int("port", 9443, "port of the webhooks")
	certificates := flag.String("certificates", "certificates", "directory with tls.crt and tls.key")
	flag.Parse()
	ctrl.SetLogger(klog.Background())
	if err := run(*port, *certificates); err != nil {
		klog.ErrorS(err, "the operator ends")
		os.Exit(1)
	}
}

func run(port int, certificates string) error {
	addToScheme(scheme.Scheme)
	manager, err := ctrl.NewManager(ctrl.GetConfigOrDie(), ctrl.Options{
		Scheme:                  scheme.Scheme,
		LeaderElection:          true,
		LeaderElectionID:        "site-operator",
		LeaderElectionNamespace: home,
		Metrics:                 server.Options{BindAddress: "0"},
		WebhookServer:           webhook.NewServer(webhook.Options{Port: port, CertDir: certificates}),
		// A cache would watch the ConfigMaps of all namespaces.
		Client: client.Options{Cache: &client.CacheOptions{DisableFor: []client.Object{&corev1.ConfigMap{}}}},
	})
	if err != nil {
		return err
	}
	sites := &reconciler{Client: manager.GetClient(), events: manager.GetEventRecorder("site-operator")}
	if err := ctrl.NewControllerManagedBy(manager).For(&Site{}).Owns(&appsv1.Deployment{}).Complete(sites); err != nil {
		return err
	}
	if err := ctrl.NewWebhookManagedBy(manager, &Site{}).WithDefaulter(rules{}).WithValidator(rules{}).Complete(); err != nil {
		return err
	}
	return manager.Start(ctrl.SetupSignalHandler())
}
