// The public API of the cluster DNS service.
