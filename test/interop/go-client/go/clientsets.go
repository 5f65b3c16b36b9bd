package main

// What operators do with the typed clientsets: valid objects, subresources, errors and metadata-only clients.

import (
	"context"
	"fmt"

	apps "k8s.io/api/apps/v1"
	authentication "k8s.io/api/authentication/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	apiextensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	extensions "k8s.io/apiextensions-apiserver/pkg/client/clientset/clientset"
	"k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
)

type properties = map[string]apiextensions.JSONSchemaProps

func checkClientsets(config *rest.Config) {
	ctx, client := context.Background(), kubernetes.NewForConfigOrDie(config)
	named := meta.ObjectMeta{Name: "typed", Labels: map[string]string{"app": "typed"}}
	podSpec := core.PodSpec{Containers: []core.Container{{Name: "c", Image: "image"}}}
	create := meta.CreateOptions{}

	step("a CRD with arrays, maps and a null in an enum", func() {
		crds := extensions.NewForConfigOrDie(config).ApiextensionsV1().CustomResourceDefinitions()
		crd := widgets()
		expect(must(crds.Create(ctx, crd, create)).Spec.Versions, crd.Spec.Versions)
		expect(must(crds.List(ctx, meta.ListOptions{})).Items[0].Spec.Versions, crd.Spec.Versions)
		resource := schema.GroupVersionResource{Group: "example.com", Version: "v1", Resource: "widgets"}
		eventually(func() bool {
			_, err := metadata.NewForConfigOrDie(config).Resource(resource).List(ctx, meta.ListOptions{})
			return err == nil
		})
		check(crds.Delete(ctx, crd.Name, meta.DeleteOptions{}))
	})
	step("scale", func() {
		deployments := client.AppsV1().Deployments(namespace)
		must(deployments.Create(ctx, &apps.Deployment{ObjectMeta: named, Spec: apps.DeploymentSpec{
			Selector: &meta.LabelSelector{MatchLabels: named.Labels},
			Template: core.PodTemplateSpec{ObjectMeta: meta.ObjectMeta{Labels: named.Labels}, Spec: podSpec},
		}}, create))
		scale := must(deployments.GetScale(ctx, named.Name, meta.GetOptions{}))
		scale.Spec.Replicas = 7
		expect(must(deployments.UpdateScale(ctx, named.Name, scale, meta.UpdateOptions{})).Spec.Replicas, 7)
		check(deployments.Delete(ctx, named.Name, meta.DeleteOptions{}))
	})
	step("binding, eviction and an error", func() {
		pods := client.CoreV1().Pods(namespace)
		must(pods.Create(ctx, &core.Pod{ObjectMeta: named, Spec: podSpec}, create))
		_, err := pods.Create(ctx, &core.Pod{ObjectMeta: named, Spec: podSpec}, create)
		expect(errors.ReasonForError(err), meta.StatusReasonAlreadyExists)
		check(pods.Bind(ctx, &core.Binding{ObjectMeta: named, Target: core.ObjectReference{Name: "node"}}, create))
		check(pods.EvictV1(ctx, &policy.Eviction{ObjectMeta: named}))
	})
	step("a token and its review", func() {
		accounts := client.CoreV1().ServiceAccounts(namespace)
		must(accounts.Create(ctx, &core.ServiceAccount{ObjectMeta: named}, create))
		token := must(accounts.CreateToken(ctx, named.Name, &authentication.TokenRequest{}, create)).Status.Token
		review := &authentication.TokenReview{Spec: authentication.TokenReviewSpec{Token: token}}
		expect(must(client.AuthenticationV1().TokenReviews().Create(ctx, review, create)).Status.Authenticated, true)
	})
	step("a long list, its pages, its metadata and its deletion", func() {
		const count = 1200
		maps, selected := client.CoreV1().ConfigMaps(namespace), meta.ListOptions{LabelSelector: "app=typed"}
		for i := range count {
			metadata := meta.ObjectMeta{Name: fmt.Sprint("map-", i), Labels: named.Labels}
			must(maps.Create(ctx, &core.ConfigMap{ObjectMeta: metadata}, create))
		}
		expect(len(must(maps.List(ctx, selected)).Items), count)
		page := must(maps.List(ctx, meta.ListOptions{Limit: 1000}))
		expect(len(must(maps.List(ctx, meta.ListOptions{Continue: page.Continue})).Items), page.RemainingItemCount)
		partial := metadata.NewForConfigOrDie(config).Resource(core.SchemeGroupVersion.WithResource("configmaps"))
		expect(len(must(partial.List(ctx, selected)).Items), count)
		events := must(partial.Watch(ctx, selected))
		expect((<-events.ResultChan()).Object.(*meta.PartialObjectMetadata).Labels, named.Labels)
		events.Stop()
		check(maps.DeleteCollection(ctx, meta.DeleteOptions{}, selected))
	})
	step("discovery", func() {
		resources := &meta.APIResourceList{}
		check(client.CoreV1().RESTClient().Get().AbsPath("/apis/apps/v1").Do(ctx).Into(resources))
		expect(resources.APIResources[0].Name, "controllerrevisions")
		groups := &meta.APIGroupList{}
		check(client.CoreV1().RESTClient().Get().AbsPath("/apis").Do(ctx).Into(groups))
		expect(len(groups.Groups) > 10, true)
	})
}

func widgets() *apiextensions.CustomResourceDefinition {
	choice := apiextensions.JSONSchemaProps{Type: "string", Nullable: true, Enum: []apiextensions.JSON{{Raw: []byte(`"a"`)}, {}}}
	item := apiextensions.JSONSchemaProps{Type: "object", Required: []string{"choice"}, Properties: properties{"choice": choice}}
	root := apiextensions.JSONSchemaProps{Type: "object", Properties: properties{
		"list": {Type: "array", Items: &apiextensions.JSONSchemaPropsOrArray{Schema: &item}},
		"map":  {Type: "object", AdditionalProperties: &apiextensions.JSONSchemaPropsOrBool{Allows: true, Schema: &item}},
	}}
	return &apiextensions.CustomResourceDefinition{
		ObjectMeta: meta.ObjectMeta{Name: "widgets.example.com"},
		Spec: apiextensions.CustomResourceDefinitionSpec{
			Group: "example.com",
			Scope: apiextensions.NamespaceScoped,
			Names: apiextensions.CustomResourceDefinitionNames{Plural: "widgets", Kind: "Widget"},
			Versions: []apiextensions.CustomResourceDefinitionVersion{
				{Name: "v1", Served: true, Storage: true, Schema: &apiextensions.CustomResourceValidation{OpenAPIV3Schema: &root}},
			},
		},
	}
}
