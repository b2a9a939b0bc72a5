# The failover phase of the dual-region procedure of Camunda 8.7. Apply it in the surviving region, and run it only when
# the other region is lost for good. "drover rbac" prints the permissions for this file.
#
# Limits:
# - The plan refuses to start unless the gateway lists half of the brokers, and none of lostRegion, and has an
#   exporter named exporterPrefix plus that region's number.
# - If your gateway requires authentication, add auth to the requests to port 8080.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: camunda, namespace: storefront }
spec:
  parameters:
    - { name: gateway, required: true, description: The Service of the Zeebe gateway. }
    - { name: lostRegion, required: true, description: '0 has the even brokers, and 1 the odd ones.' }
    - name: exporterPrefix
      default: elasticsearchregion
      description: The ID of each exporter without the number of its region. Camunda 8.8 uses camundaregion.
  actions:
    # Removing a broker that still runs can split the cluster.
    - name: survivors
      type: HTTP
      http:
        service: &api { name: '{{ .params.gateway }}', port: 8080 }
        path: /v2/topology
        failWhen: >-
          response.status == 200 && (size(response.json.brokers) * 2 != response.json.clusterSize ||
          response.json.brokers.exists(b, b.nodeId % 2 != 1 - int(params.lostRegion)))
      outputs:
        brokers: response.json.brokers.map(b, b.nodeId)
        clusterSize: response.json.clusterSize
    # The removal of the brokers cannot be undone, so a wrong name must stop the run before it.
    - name: exporter-exists
      type: HTTP
      http:
        service: &management { name: '{{ .params.gateway }}', port: 9600 }
        path: /actuator/exporters
        failWhen: >-
          response.status == 200 &&
          !response.json.exists(e, e.exporterId == params.exporterPrefix + string(params.lostRegion))
    # Camunda allows only one forced change at a time.
    - name: remove-brokers
      type: HTTP
      retryPolicy: { limit: 0 }
      http:
        service: *management
        method: POST
        path: /actuator/cluster/brokers?force=true
        headers: { Content-Type: application/json }
        body: '{{ .outputs.survivors.values.brokers | toJson }}'
      outputs:
        change: response.json.changeId
      # No request can undo the failover. Both rollbacks only verify that you have completed Camunda's failback.
      rollback:
        http:
          service: *api
          path: /v2/topology
          failWhen: >-
            response.json.clusterSize != outputs.survivors.values.clusterSize ||
            size(response.json.brokers) != response.json.clusterSize
    - name: brokers-removed
      type: HTTP
      timeout: 10m
      http:
        service: *management
        path: /actuator/cluster
        until: >-
          response.json.lastChange.id == outputs["remove-brokers"].values.change &&
          response.json.lastChange.status == "COMPLETED"
    - name: disable-exporter
      type: HTTP
      http:
        service: *management
        method: POST
        path: '/actuator/exporters/{{ .params.exporterPrefix }}{{ .params.lostRegion }}/disable'
      rollback:
        http:
          service: *management
          path: /actuator/exporters
          failWhen: >-
            !response.json.exists(e,
            e.exporterId == params.exporterPrefix + string(params.lostRegion) && e.status == "ENABLED")
    - name: exporter-disabled
      type: HTTP
      timeout: 10m
      http:
        service: *management
        path: /actuator/exporters
        until: >-
          response.json.exists(e,
          e.exporterId == params.exporterPrefix + string(params.lostRegion) && e.status == "DISABLED")
    - name: partitions-have-leaders
      type: HTTP
      timeout: 10m
      http:
        service: *api
        path: /v2/topology
        until: >-
          response.json.clusterSize == size(response.json.brokers) &&
          response.json.brokers.all(b, size(b.partitions) > 0 && b.partitions.all(p,
          response.json.brokers.exists(other, other.partitions.exists(q,
          q.partitionId == p.partitionId && q.role == "leader" && q.health == "healthy"))))
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: camunda, namespace: storefront }
spec:
  description: Removes a lost region from a dual-region Camunda 8 cluster.
  serviceAccountName: camunda-dr
  globalParams:
    - { name: gateway, value: camunda-zeebe-gateway }
    - { name: lostRegion, value: '1' }
  stages:
    - name: failover
      workflows:
        - workflowRef: { name: camunda }
