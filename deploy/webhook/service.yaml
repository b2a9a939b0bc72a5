# The Service through which the API server calls the webhook. The bridge's pods must have these labels and run with
# DROVER_WEBHOOK_PORT=9443 and DROVER_WEBHOOK_HOST="::".
apiVersion: v1
kind: Service
metadata:
  name: drover-webhook
  namespace: drover-system
spec:
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: bridge
  ports:
    - name: https
      port: 443
      targetPort: 9443
