apiVersion: example.com/v1
kind: Widget
metadata: { name: one, namespace: shop }
spec: { sizes: [1, 2] }
