# A workflow is a reusable list of actions, which run in order. Applying it runs nothing.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: switch-site
spec:
  # The plan or the execution supplies the values.
  parameters:
    - name: site
      required: true
      description: The site that becomes active.
  actions:
    # Drover records the object before it applies the manifest. A revert restores the old
    # object, or deletes the object if this action created it.
    - name: set-active-site
      type: KubernetesResource
      timeout: 1m
      resource:
        operation: Apply
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: active-site
          data:
            site: "{{ .params.site }}"
    # Replace this pause with your own steps: for example a Job that promotes a database, an
    # HTTP call to a load balancer, or an Approval. To list the fields of an action, run
    #   kubectl explain drworkflow.spec.actions
    - name: let-clients-reconnect
      type: Wait
      wait:
        duration: 1s
