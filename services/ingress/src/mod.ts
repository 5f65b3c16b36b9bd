// The public API of the ingress controller.
