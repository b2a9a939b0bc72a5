# A plan arranges workflows in stages. Applying it runs nothing: an execution starts it.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata:
  name: failover
spec:
  description: Makes another site the active one.
  # The actions have the permissions of this ServiceAccount, which 00-rbac.yaml creates.
  serviceAccountName: failover
  # Values for all workflows. Override one for a single run: drover run failover -p site=site-c
  globalParams:
    - name: site
      value: site-b
  # A revert undoes the stages in reverse order.
  stages:
    - name: switch
      workflows:
        - workflowRef:
            name: switch-site
