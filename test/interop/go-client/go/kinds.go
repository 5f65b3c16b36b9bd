package main

// An object with every field set is never valid. So what the server decoded is read from its audit log, and the object
// that it has to encode is put directly into the store.

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"reflect"
	"time"

	apiextensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	objects "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	apiregistration "k8s.io/kube-aggregator/pkg/apis/apiregistration/v1"
)

const name, namespace = "filled", "default"

func checkKinds(config *rest.Config, given setup) {
	check(apiextensions.AddToScheme(scheme.Scheme))
	check(apiregistration.AddToScheme(scheme.Scheme))
	gated := map[string]bool{}
	for _, field := range given.Gated {
		gated[field] = true
	}
	for _, k := range given.Kinds {
		for _, zeros := range []bool{false, true} {
			title := fmt.Sprintf("%s/%s %s (zeros: %v)", k.Group, k.Version, k.Kind, zeros)
			if k.Creatable {
				step("send "+title, func() { send(k.client(config), k, k.filled(zeros, gated), given.AuditLog) })
			}
			if k.Key != "" {
				step("read "+title, func() { read(k.client(config), k, k.filled(zeros, nil), given.Store) })
			}
		}
	}
}

func (k kind) gvk() schema.GroupVersionKind {
	return schema.GroupVersionKind{Group: k.Group, Version: k.Version, Kind: k.Kind}
}

func (k kind) client(config *rest.Config) *rest.RESTClient {
	own, version := rest.CopyConfig(config), k.gvk().GroupVersion()
	own.GroupVersion, own.APIPath, own.NegotiatedSerializer = &version, "/apis", scheme.Codecs.WithoutConversion()
	if k.Group == "" {
		own.APIPath = "/api"
	}
	return must(rest.RESTClientFor(own))
}

func (k kind) at(request *rest.Request) *rest.Request {
	return request.NamespaceIfScoped(namespace, k.Namespaced).Resource(k.Resource)
}

func (k kind) filled(zeros bool, skip map[string]bool) runtime.Object {
	object := must(scheme.Scheme.New(k.gvk()))
	(&filler{zeros: zeros, skip: skip}).fill(reflect.ValueOf(object).Elem())
	metadata := must(objects.Accessor(object))
	metadata.SetName(name)
	metadata.SetNamespace(map[bool]string{true: namespace}[k.Namespaced])
	return k.normal(object)
}

// normal sets the two things that depend on how an object was read.
func (k kind) normal(object runtime.Object) runtime.Object {
	object.GetObjectKind().SetGroupVersionKind(k.gvk())
	must(objects.Accessor(object)).SetResourceVersion("")
	return object
}

func send(client *rest.RESTClient, k kind, object runtime.Object, auditLog string) {
	id := fmt.Sprint("send-", passed+failed)
	err := k.at(client.Post()).Param("dryRun", "All").SetHeader("Audit-ID", id).Body(object).Do(context.Background()).Error()
	if _, isStatus := err.(*errors.StatusError); (err != nil && !isStatus) || errors.IsInternalError(err) {
		panic(err)
	}
	var event struct{ RequestObject json.RawMessage }
	eventually(func() bool {
		for line := range bytes.Lines(must(os.ReadFile(auditLog))) {
			if bytes.Contains(line, []byte(`"`+id+`"`)) && json.Unmarshal(line, &event) == nil {
				return true
			}
		}
		return false
	})
	if event.RequestObject == nil {
		panic(fmt.Sprint("not decoded: ", err))
	}
	decoded := must(scheme.Scheme.New(k.gvk()))
	check(json.Unmarshal(event.RequestObject, decoded))
	expect(decoded, object)
}

func read(client *rest.RESTClient, k kind, object runtime.Object, store string) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	byName := func() *rest.Request { return k.at(client.Get()).Param("fieldSelector", "metadata.name="+name) }
	events := must(byName().Param("watch", "true").Watch(ctx))
	defer events.Stop()
	callStore(store+"/v3/kv/put", map[string][]byte{"key": []byte(k.Key), "value": must(json.Marshal(object))})
	defer callStore(store+"/v3/kv/deleterange", map[string][]byte{"key": []byte(k.Key)})
	added := (<-events.ResultChan()).Object
	revision := must(objects.Accessor(added)).GetResourceVersion()
	expect(k.normal(added), object)
	// One of the server's controllers may have changed the object since.
	list := byName().Param("resourceVersion", revision).Param("resourceVersionMatch", "Exact")
	items := must(objects.ExtractList(must(list.Do(ctx).Get())))
	expect(len(items), 1)
	expect(k.normal(items[0]), object)
}

func callStore(url string, request any) {
	response := must(http.Post(url, "application/json", bytes.NewReader(must(json.Marshal(request)))))
	check(response.Body.Close())
	expect(response.StatusCode, http.StatusOK)
}

func eventually(done func() bool) {
	check(wait.PollUntilContextTimeout(context.Background(), 10*time.Millisecond, time.Minute, true,
		func(context.Context) (bool, error) { return done(), nil }))
}
