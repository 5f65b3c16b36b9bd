package main

import (
	"context"
	"encoding/json"
	"os"
	"sync"

	v1 "k8s.io/api/core/v1"
	cloudprovider "k8s.io/cloud-provider"
)

type machine struct {
	Address string `json:"address"`
	Off     bool   `json:"off"`
}

// state is the content of the file that --cloud-config names.
type state struct {
	Machines     map[string]machine `json:"machines"`
	LoadBalancer string             `json:"loadBalancer"`
}

type fileCloud struct {
	path   string
	routes sync.Map
}

func (c *fileCloud) read() (state, error) {
	var s state
	text, err := os.ReadFile(c.path)
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	return s, err
}

func (c *fileCloud) Initialize(cloudprovider.ControllerClientBuilder, <-chan struct{}) {}
func (c *fileCloud) LoadBalancer() (cloudprovider.LoadBalancer, bool)                  { return c, true }
func (c *fileCloud) Instances() (cloudprovider.Instances, bool)                        { return nil, false }
func (c *fileCloud) InstancesV2() (cloudprovider.InstancesV2, bool)                    { return c, true }
func (c *fileCloud) Zones() (cloudprovider.Zones, bool)                                { return nil, false }
func (c *fileCloud) Clusters() (cloudprovider.Clusters, bool)                          { return nil, false }
func (c *fileCloud) Routes() (cloudprovider.Routes, bool)                              { return c, true }
func (c *fileCloud) ProviderName() string                                              { return "fake" }
func (c *fileCloud) HasClusterID() bool                                                { return true }

func (c *fileCloud) InstanceExists(_ context.Context, node *v1.Node) (bool, error) {
	s, err := c.read()
	_, exists := s.Machines[node.Name]
	return exists, err
}

func (c *fileCloud) InstanceShutdown(_ context.Context, node *v1.Node) (bool, error) {
	s, err := c.read()
	return s.Machines[node.Name].Off, err
}

func (c *fileCloud) InstanceMetadata(_ context.Context, node *v1.Node) (*cloudprovider.InstanceMetadata, error) {
	s, err := c.read()
	if err != nil {
		return nil, err
	}
	m, exists := s.Machines[node.Name]
	if !exists {
		return nil, cloudprovider.InstanceNotFound
	}
	return &cloudprovider.InstanceMetadata{
		ProviderID:   "fake://" + node.Name,
		InstanceType: "small",
		Zone:         "fake-a",
		Region:       "fake",
		NodeAddresses: []v1.NodeAddress{
			{Type: v1.NodeInternalIP, Address: m.Address},
			{Type: v1.NodeInternalDNS, Address: node.Name + ".fake.test"},
		},
	}, nil
}

func (c *fileCloud) GetLoadBalancer(_ context.Context, _ string, service *v1.Service) (*v1.LoadBalancerStatus, bool, error) {
	return &service.Status.LoadBalancer, len(service.Status.LoadBalancer.Ingress) > 0, nil
}

func (c *fileCloud) GetLoadBalancerName(_ context.Context, _ string, service *v1.Service) string {
	return cloudprovider.DefaultLoadBalancerName(service)
}

func (c *fileCloud) EnsureLoadBalancer(context.Context, string, *v1.Service, []*v1.Node) (*v1.LoadBalancerStatus, error) {
	s, err := c.read()
	return &v1.LoadBalancerStatus{Ingress: []v1.LoadBalancerIngress{{IP: s.LoadBalancer}}}, err
}

func (c *fileCloud) UpdateLoadBalancer(context.Context, string, *v1.Service, []*v1.Node) error {
	return nil
}

func (c *fileCloud) EnsureLoadBalancerDeleted(context.Context, string, *v1.Service) error {
	return nil
}

func (c *fileCloud) ListRoutes(context.Context, string) ([]*cloudprovider.Route, error) {
	var routes []*cloudprovider.Route
	c.routes.Range(func(_, route any) bool {
		routes = append(routes, route.(*cloudprovider.Route))
		return true
	})
	return routes, nil
}

func (c *fileCloud) CreateRoute(_ context.Context, _, _ string, route *cloudprovider.Route) error {
	c.routes.Store(route.DestinationCIDR, route)
	return nil
}

func (c *fileCloud) DeleteRoute(_ context.Context, _ string, route *cloudprovider.Route) error {
	c.routes.Delete(route.DestinationCIDR)
	return nil
}
