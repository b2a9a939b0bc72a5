# One run of the plan in plan.yaml. An execution runs once: use another name for the next run.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlanExecution
metadata: { name: hello-1, namespace: default }
spec:
  planRef: hello
  operationType: Execute
