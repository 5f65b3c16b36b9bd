apiVersion: apps/v1
kind: Deployment
metadata:
  name: "{{.Name}}"
spec:
  replicas: {{.Replicas}}
  selector:
    matchLabels:
      app: "{{.Name}}"
  template:
    metadata:
      labels:
        app: "{{.Name}}"
        group: load
    spec:
      containers:
        - name: web
          image: web:1
          ports:
            - containerPort: 8080
          resources:
            requests: { cpu: 10m, memory: 10Mi }
