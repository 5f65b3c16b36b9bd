# The certificates of store.yaml, issued and renewed by cert-manager: a CA for the store, and certificates for its members and
# clients. The client certificate is in the Secret keelson-store-client.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: keelson-store-root
  namespace: keelson
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: keelson-store-authority
  namespace: keelson
spec:
  isCA: true
  commonName: keelson-store
  secretName: keelson-store-authority
  duration: 87600h
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: { name: keelson-store-root }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: keelson-store
  namespace: keelson
spec:
  ca: { secretName: keelson-store-authority }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: keelson-store-server
  namespace: keelson
spec:
  commonName: keelson-store-server
  secretName: keelson-store-server
  dnsNames:
    - "*.keelson-store.keelson.svc"
    - keelson-store-client.keelson.svc
    - keelson-store-client.keelson.svc.cluster.local
    - localhost
  ipAddresses: [127.0.0.1]
  usages: [server auth, client auth]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  issuerRef: { name: keelson-store }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: keelson-store-peer
  namespace: keelson
spec:
  commonName: keelson-store-peer
  secretName: keelson-store-peer
  dnsNames: ["*.keelson-store.keelson.svc"]
  usages: [server auth, client auth]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  issuerRef: { name: keelson-store }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: keelson-store-client
  namespace: keelson
spec:
  commonName: root
  secretName: keelson-store-client
  usages: [client auth]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  issuerRef: { name: keelson-store }
