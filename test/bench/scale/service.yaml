apiVersion: v1
kind: Service
metadata:
  name: "{{.Name}}"
spec:
  selector:
    app: "{{.Name}}"
  ports:
    - port: 80
      targetPort: 8080
