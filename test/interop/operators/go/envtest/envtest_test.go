// What suites do with controller-runtime's envtest, on the programs in KUBEBUILDER_ASSETS. Every test has its own
// control plane, and they run in parallel. Only TestControllers uses something that upstream lacks.
package envtest

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	storagev1 "k8s.io/api/storage/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

func init() {
	log.SetLogger(klog.Background())
}

func TestCustomResourcesAndWebhooks(t *testing.T) {
	t.Parallel()
	env := &envtest.Environment{CRDs: []*apiextensionsv1.CustomResourceDefinition{widgets()}}
	env.WebhookInstallOptions.ValidatingWebhooks = []*admissionv1.ValidatingWebhookConfiguration{widgetWebhook()}
	admin := start(t, env)
	options := env.WebhookInstallOptions
	server := webhook.NewServer(webhook.Options{Host: options.LocalServingHost, Port: options.LocalServingPort, CertDir: options.LocalServingCertDir})
	server.Register("/check", &webhook.Admission{Handler: admission.HandlerFunc(func(_ context.Context, request admission.Request) admission.Response {
		return admission.ValidationResponse(request.Name == "good", "not a good name")
	})})
	go server.Start(t.Context())
	eventually(t, "the webhook's denial", func() bool {
		return strings.Contains(fmt.Sprint(admin.Create(t.Context(), widget("bad"), client.DryRunAll)), "not a good name")
	})
	must(t, admin.Create(t.Context(), widget("good")))
}

func TestUsersAndKubectl(t *testing.T) {
	t.Parallel()
	env := &envtest.Environment{}
	admin := start(t, env)
	user, err := env.AddUser(envtest.User{Name: "ada", Groups: []string{"readers"}}, nil)
	must(t, err)
	list := func() error { return connect(t, user.Config()).List(t.Context(), &corev1.NamespaceList{}) }
	if err := list(); !apierrors.IsForbidden(err) {
		t.Fatalf("a user without a role got %v", err)
	}
	must(t, admin.Create(t.Context(), &rbacv1.ClusterRoleBinding{
		ObjectMeta: named("readers"),
		RoleRef:    rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects:   []rbacv1.Subject{{Kind: "Group", Name: "readers"}},
	}))
	eventually(t, "the role", func() bool { return list() == nil })
	kubectl, err := user.Kubectl()
	must(t, err)
	out, _, err := kubectl.Run("explain", "pod.spec.nodeName")
	must(t, err)
	contains(t, out, "nodeName <string>")
}

func TestOwnFlags(t *testing.T) {
	t.Parallel()
	tokens := filepath.Join(t.TempDir(), "tokens")
	must(t, os.WriteFile(tokens, []byte("secret,bob,1,system:masters\n"), 0o600))
	env := &envtest.Environment{}
	env.ControlPlane.GetAPIServer().Configure().
		Set("token-auth-file", tokens).Set("tls-min-version", "VersionTLS13").Set("event-ttl", "2s").Set("v", "2").
		Append("feature-gates", "ImageVolume=true").Append("feature-gates", "WatchList=false").
		Append("runtime-config", "batch/v1=false").Enable("disable-http2-serving")
	start(t, env)
	config := rest.AnonymousClientConfig(env.Config)
	config.BearerToken = "secret"
	bob := connect(t, config)
	event := &corev1.Event{ObjectMeta: named("brief"), InvolvedObject: corev1.ObjectReference{Namespace: "default"}}
	must(t, bob.Create(t.Context(), event))
	eventually(t, "the event's end", isGone(t, bob, event))

	httpClient, err := rest.HTTPClientFor(config)
	must(t, err)
	response, err := httpClient.Get(strings.TrimSuffix(config.Host, "/") + "/apis/batch/v1")
	must(t, err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusNotFound || response.ProtoMajor != 1 {
		t.Errorf("batch/v1 got %s over %s", response.Status, response.Proto)
	}
	address := env.ControlPlane.GetAPIServer().SecureServing.HostPort()
	if _, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12}); err == nil {
		t.Error("TLS 1.2 was accepted")
	}
}

func TestRestartsAndEtcd(t *testing.T) {
	t.Parallel()
	env := &envtest.Environment{}
	env.ControlPlane.Etcd = &envtest.Etcd{DataDir: t.TempDir()}
	server := env.ControlPlane.GetAPIServer()
	server.CertDir = t.TempDir()
	admin := start(t, env)
	kept := &corev1.ConfigMap{ObjectMeta: named("kept")}
	must(t, admin.Create(t.Context(), kept))

	key, err := json.Marshal(map[string][]byte{"key": []byte("/registry/configmaps/default/kept")})
	must(t, err)
	response, err := http.Post(env.ControlPlane.Etcd.URL.JoinPath("v3/kv/range").String(), "application/json", strings.NewReader(string(key)))
	must(t, err)
	defer response.Body.Close()
	contains(t, response.Body, fmt.Sprintf(`"mod_revision":"%s"`, kept.ResourceVersion))

	must(t, server.Stop())
	must(t, env.ControlPlane.Etcd.Stop())
	must(t, env.ControlPlane.Etcd.Start())
	must(t, server.Start())
	eventually(t, "the ConfigMap", func() bool { return admin.Get(t.Context(), client.ObjectKeyFromObject(kept), kept) == nil })
}

func TestNothingActsByDefault(t *testing.T) {
	t.Parallel()
	admin := start(t, &envtest.Environment{})
	nodes, accounts, classes := corev1.NodeList{}, corev1.ServiceAccountList{}, storagev1.StorageClassList{}
	for _, list := range []client.ObjectList{&nodes, &accounts, &classes} {
		must(t, admin.List(t.Context(), list))
	}
	if len(nodes.Items)+len(accounts.Items)+len(classes.Items) > 0 {
		t.Errorf("a new control plane has %v, %v and %v", nodes.Items, accounts.Items, classes.Items)
	}
}

func TestControllers(t *testing.T) {
	t.Setenv("KEELSON_ENVTEST_CONTROLLERS", "all,nodes=2")
	env := &envtest.Environment{CRDs: []*apiextensionsv1.CustomResourceDefinition{widgets()}}
	env.ControlPlane.GetAPIServer().CertDir = t.TempDir()
	env.ControlPlane.GetAPIServer().Configure().Enable("disable-http2-serving")
	admin := start(t, env)
	nodes := corev1.NodeList{}
	must(t, admin.List(t.Context(), &nodes))
	if len(nodes.Items) != 2 {
		t.Fatalf("there are %d nodes at the start", len(nodes.Items))
	}
	owner, labels := widget("owner"), map[string]string{"app": "web"}
	must(t, admin.Create(t.Context(), owner))
	web := &appsv1.StatefulSet{ObjectMeta: named("web"), Spec: appsv1.StatefulSetSpec{
		Selector: &metav1.LabelSelector{MatchLabels: labels},
		Template: corev1.PodTemplateSpec{
			ObjectMeta: metav1.ObjectMeta{Labels: labels},
			Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "web", Image: "web"}}},
		},
		VolumeClaimTemplates: []corev1.PersistentVolumeClaim{{ObjectMeta: named("data"), Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{"storage": resource.MustParse("1Gi")}},
		}}},
	}}
	web.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(owner, owner.GroupVersionKind())}
	must(t, admin.Create(t.Context(), web))
	eventually(t, "a ready pod", func() bool {
		return admin.Get(t.Context(), client.ObjectKeyFromObject(web), web) == nil && web.Status.ReadyReplicas == 1
	})

	must(t, env.ControlPlane.APIServer.Stop())
	must(t, env.ControlPlane.APIServer.Start())
	eventually(t, "the owner's deletion", func() bool { return client.IgnoreNotFound(admin.Delete(t.Context(), owner)) == nil })
	eventually(t, "garbage collection", isGone(t, admin, &corev1.Pod{ObjectMeta: named("web-0")}))
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "brief"}}
	must(t, admin.Create(t.Context(), namespace))
	must(t, admin.Delete(t.Context(), namespace))
	eventually(t, "the namespace's end", isGone(t, admin, namespace))
}

// start returns an administrator's client.
func start(t *testing.T, env *envtest.Environment) client.Client {
	t.Helper()
	// Upstream's program needs it on a machine without a default route.
	env.ControlPlane.GetAPIServer().Configure().Set("advertise-address", "127.0.0.1")
	config, err := env.Start()
	must(t, err)
	t.Cleanup(func() { must(t, env.Stop()) })
	return connect(t, config)
}

func connect(t *testing.T, config *rest.Config) client.Client {
	t.Helper()
	connected, err := client.New(config, client.Options{})
	must(t, err)
	return connected
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func contains(t *testing.T, reader io.Reader, wanted string) {
	t.Helper()
	text, err := io.ReadAll(reader)
	must(t, err)
	if !strings.Contains(string(text), wanted) {
		t.Errorf("%q is not in %s", wanted, text)
	}
}

func eventually(t *testing.T, what string, isDone func() bool) {
	t.Helper()
	condition := func(context.Context) (bool, error) { return isDone(), nil }
	if wait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, 2*time.Minute, true, condition) != nil {
		t.Fatalf("waited in vain for %s", what)
	}
}

func isGone(t *testing.T, reader client.Client, object client.Object) func() bool {
	return func() bool {
		return apierrors.IsNotFound(reader.Get(t.Context(), client.ObjectKeyFromObject(object), object))
	}
}

func named(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: "default", Name: name}
}

func widget(name string) *unstructured.Unstructured {
	metadata := map[string]any{"namespace": "default", "name": name}
	return &unstructured.Unstructured{Object: map[string]any{"apiVersion": "example.com/v1", "kind": "Widget", "metadata": metadata}}
}

func widgets() *apiextensionsv1.CustomResourceDefinition {
	schema := &apiextensionsv1.CustomResourceValidation{OpenAPIV3Schema: &apiextensionsv1.JSONSchemaProps{Type: "object"}}
	return &apiextensionsv1.CustomResourceDefinition{
		ObjectMeta: metav1.ObjectMeta{Name: "widgets.example.com"},
		Spec: apiextensionsv1.CustomResourceDefinitionSpec{
			Group:    "example.com",
			Scope:    apiextensionsv1.NamespaceScoped,
			Names:    apiextensionsv1.CustomResourceDefinitionNames{Plural: "widgets", Kind: "Widget"},
			Versions: []apiextensionsv1.CustomResourceDefinitionVersion{{Name: "v1", Served: true, Storage: true, Schema: schema}},
		},
	}
}

func widgetWebhook() *admissionv1.ValidatingWebhookConfiguration {
	path, sideEffects := "check", admissionv1.SideEffectClassNone
	rule := admissionv1.Rule{APIGroups: []string{"example.com"}, APIVersions: []string{"v1"}, Resources: []string{"widgets"}}
	return &admissionv1.ValidatingWebhookConfiguration{
		ObjectMeta: metav1.ObjectMeta{Name: "widgets"},
		Webhooks: []admissionv1.ValidatingWebhook{{
			Name:                    "widgets.example.com",
			ClientConfig:            admissionv1.WebhookClientConfig{Service: &admissionv1.ServiceReference{Name: "any", Namespace: "default", Path: &path}},
			Rules:                   []admissionv1.RuleWithOperations{{Operations: []admissionv1.OperationType{admissionv1.Create}, Rule: rule}},
			SideEffects:             &sideEffects,
			AdmissionReviewVersions: []string{"v1"},
		}},
	}
}
