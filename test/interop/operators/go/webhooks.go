// The webhooks for Sites: defaulting and validation.
package main

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

const (
	replicasUsual = 2
	replicasMax   = 10
)

type rules struct{}

func (rules) Default(_ context.Context, site *Site) error {
	if site.Spec.Replicas == nil {
		site.Spec.Replicas = new(int32(replicasUsual))
	}
	return nil
}

func (rules) ValidateCreate(_ context.Context, site *Site) (admission.Warnings, error) {
	return nil, faultOf(site)
}

func (rules) ValidateUpdate(_ context.Context, _, site *Site) (admission.Warnings, error) {
	return nil, faultOf(site)
}

func (rules) ValidateDelete(context.Context, *Site) (admission.Warnings, error) {
	return nil, nil
}

func faultOf(site *Site) error {
	if replicas := site.Spec.Replicas; replicas != nil && *replicas > replicasMax {
		return fmt.Errorf("spec.replicas: at most %d", replicasMax)
	}
	return nil
}
