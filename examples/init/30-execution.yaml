# An execution is one run of a plan. CREATING IT STARTS THE RUN, so apply this file only when you
# want to fail over. "drover run failover" creates the same kind of object with a new name.
#
#   kubectl create -f 30-execution.yaml
#   drover watch failover-1
#   drover revert failover-1 --watch
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlanExecution
metadata:
  # An execution runs once, and its spec cannot be changed. Use a new name for each run.
  name: failover-1
spec:
  planRef: failover
  # To undo a run, use Revert and name that run in revertExecutionRef.
  operationType: Execute
  # These values override those of the plan.
  params:
    - name: site
      value: site-b
