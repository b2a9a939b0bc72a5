# Generated from the definitions of the operator. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obclusters.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBCluster
    listKind: OBClusterList
    plural: obclusters
    singular: obcluster
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: What it is doing.
        - name: ClusterName
          jsonPath: .spec.clusterName
          type: string
          description: spec.clusterName
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow under way.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: Its current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Retries of the flow.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since its creation.
      schema:
        openAPIV3Schema:
          type: object
          description: An OceanBase cluster.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: What is wanted.
              type: object
              properties:
                clusterName:
                  description: The name of the cluster in the database; names of children begin with it.
                  type: string
                clusterId:
                  description: Its number.
                  default: 0
                  type: integer
                  format: int64
                  minimum: 0
                backupVolume:
                  description: Mounted in each new server.
                  type: object
                  properties:
                    volume:
                      description: A volume of a Pod.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                  required:
                    - volume
                serviceAccount:
                  description: The account of the Pods.
                  default: default
                  type: string
                observer:
                  description: What each server is made of.
                  type: object
                  properties:
                    image:
                      description: The image of OceanBase.
                      type: string
                    resource:
                      description: What the container gets.
                      type: object
                      properties:
                        cpu:
                          description: Processors.
                          x-kubernetes-preserve-unknown-fields: true
                        memory:
                          description: Memory.
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - memory
                    storage:
                      description: Its volumes.
                      type: object
                      properties:
                        dataStorage:
                          description: For data.
                          type: object
                          properties:
                            storageClass:
                              description: Changing it replaces one server after the other.
                              type: string
                            size:
                              description: Its size.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                        redoLogStorage:
                          description: For the redo log.
                          type: object
                          properties:
                            storageClass:
                              description: Changing it replaces one server after the other.
                              type: string
                            size:
                              description: Its size.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                        logStorage:
                          description: For log files.
                          type: object
                          properties:
                            storageClass:
                              description: Changing it replaces one server after the other.
                              type: string
                            size:
                              description: Its size.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                      required:
                        - dataStorage
                        - redoLogStorage
                        - logStorage
                    podFields:
                      description: Further fields of new Pods, their labels and annotations.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                  required:
                    - image
                    - resource
                    - storage
                monitor:
                  description: A monitoring agent beside each new server.
                  type: object
                  properties:
                    image:
                      description: The image of the agent.
                      type: string
                    resource:
                      description: What the container gets.
                      type: object
                      properties:
                        cpu:
                          description: Processors.
                          x-kubernetes-preserve-unknown-fields: true
                        memory:
                          description: Memory.
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - memory
                  required:
                    - image
                    - resource
                parameters:
                  description: Parameters of the database.
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: Its name.
                        type: string
                      value:
                        description: Its value.
                        type: string
                    required:
                      - name
                      - value
                topology:
                  description: Its zones.
                  minItems: 1
                  type: array
                  items:
                    description: A zone.
                    type: object
                    properties:
                      zone:
                        description: The name of the zone.
                        type: string
                      nodeSelector:
                        description: As in a Pod.
                        type: object
                        additionalProperties:
                          type: string
                      affinity:
                        description: As in a Pod.
                        x-kubernetes-preserve-unknown-fields: true
                        type: object
                      tolerations:
                        description: As in a Pod.
                        type: array
                        items:
                          description: A toleration.
                          x-kubernetes-preserve-unknown-fields: true
                          type: object
                      k8sCluster:
                        description: Not supported.
                        type: string
                      replica:
                        description: How many servers it has.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 200
                      observer:
                        description: What each server is made of.
                        type: object
                        properties:
                          image:
                            description: The image of OceanBase.
                            type: string
                          resource:
                            description: What the container gets.
                            type: object
                            properties:
                              cpu:
                                description: Processors.
                                x-kubernetes-preserve-unknown-fields: true
                              memory:
                                description: Memory.
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                              - memory
                          storage:
                            description: Its volumes.
                            type: object
                            properties:
                              dataStorage:
                                description: For data.
                                type: object
                                properties:
                                  storageClass:
                                    description: Changing it replaces one server after the other.
                                    type: string
                                  size:
                                    description: Its size.
                                    x-kubernetes-preserve-unknown-fields: true
                                required:
                                  - size
                              redoLogStorage:
                                description: For the redo log.
                                type: object
                                properties:
                                  storageClass:
                                    description: Changing it replaces one server after the other.
                                    type: string
                                  size:
                                    description: Its size.
                                    x-kubernetes-preserve-unknown-fields: true
                                required:
                                  - size
                              logStorage:
                                description: For log files.
                                type: object
                                properties:
                                  storageClass:
                                    description: Changing it replaces one server after the other.
                                    type: string
                                  size:
                                    description: Its size.
                                    x-kubernetes-preserve-unknown-fields: true
                                required:
                                  - size
                            required:
                              - dataStorage
                              - redoLogStorage
                              - logStorage
                          podFields:
                            description: Further fields of new Pods, their labels and annotations.
                            x-kubernetes-preserve-unknown-fields: true
                            type: object
                        required:
                          - image
                          - resource
                          - storage
                      monitor:
                        description: A monitoring agent beside each new server.
                        type: object
                        properties:
                          image:
                            description: The image of the agent.
                            type: string
                          resource:
                            description: What the container gets.
                            type: object
                            properties:
                              cpu:
                                description: Processors.
                                x-kubernetes-preserve-unknown-fields: true
                              memory:
                                description: Memory.
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                              - memory
                        required:
                          - image
                          - resource
                    required:
                      - zone
                      - replica
                userSecrets:
                  description: Secrets with the key `password`, by user.
                  type: object
                  properties:
                    root:
                      description: Of root; you create it.
                      type: string
                    proxyro:
                      description: Created if missing.
                      type: string
                    monitor:
                      description: Created if missing.
                      type: string
                    operator:
                      description: Created if missing.
                      type: string
                  required:
                    - root
                scenario:
                  description: Accepted, without effect.
                  default: htap
                  type: string
              required:
                - clusterName
                - observer
                - topology
                - userSecrets
            status:
              description: How far it is.
              type: object
              properties:
                status:
                  description: What the object is doing, or has come to.
                  type: string
                operationContext:
                  description: The flow under way. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: Its tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first.
                      type: string
                    idx:
                      description: How many tasks have begun.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow.
                      type: string
                    failureRule:
                      description: What follows a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Retries of this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Counts the flows of the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: What the flow has decided, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: The item.
                            type: string
                          task:
                            description: Its current task.
                            type: string
                          taskStatus:
                            description: How far it is.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task began.
                      type: string
                      format: date-time
                    deadline:
                      description: When the task fails unless it is done. Absent while the deadline stands still.
                      type: string
                      format: date-time
                    message:
                      description: What is waited for, or the last error.
                      type: string
                observedGeneration:
                  description: The last generation for which nothing was left to do.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition speaks of.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Explanation for a person.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                image:
                  description: The image that runs.
                  default: ""
                  type: string
                obzones:
                  description: Its zones.
                  default: []
                  type: array
                  items:
                    type: object
                    properties:
                      zone:
                        description: Its OBZone.
                        type: string
                      status:
                        description: Its status.
                        type: string
                    required:
                      - zone
                      - status
                parameters:
                  description: The parameters that have an OBParameter.
                  default: []
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: Its name.
                        type: string
                      value:
                        description: Its value.
                        type: string
                    required:
                      - name
                      - value
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obzones.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBZone
    listKind: OBZoneList
    plural: obzones
    singular: obzone
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: What it is doing.
        - name: ClusterName
          jsonPath: .spec.clusterName
          type: string
          description: spec.clusterName
        - name: ZoneName
          jsonPath: .spec.topology.zone
          type: string
          description: spec.topology.zone
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow under way.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: Its current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Retries of the flow.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since its creation.
      schema:
        openAPIV3Schema:
          type: object
          description: A zone of a cluster. Its OBCluster creates it.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: What is wanted.
              type: object
              properties:
                clusterName:
                  description: The name of the cluster in the database; names of children begin with it.
                  type: string
                clusterId:
                  description: Its number.
                  default: 0
                  type: integer
                  format: int64
                  minimum: 0
                backupVolume:
                  description: Mounted in each new server.
                  type: object
                  properties:
                    volume:
                      description: A volume of a Pod.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                  required:
                    - volume
                serviceAccount:
                  description: The account of the Pods.
                  default: default
                  type: string
                topology:
                  description: A zone.
                  type: object
                  properties:
                    zone:
                      description: The name of the zone.
                      type: string
                    nodeSelector:
                      description: As in a Pod.
                      type: object
                      additionalProperties:
                        type: string
                    affinity:
                      description: As in a Pod.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                    tolerations:
                      description: As in a Pod.
                      type: array
                      items:
                        description: A toleration.
                        x-kubernetes-preserve-unknown-fields: true
                        type: object
                    k8sCluster:
                      description: Not supported.
                      type: string
                    replica:
                      description: How many servers it has.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 200
                    observer:
                      description: What each server is made of.
                      type: object
                      properties:
                        image:
                          description: The image of OceanBase.
                          type: string
                        resource:
                          description: What the container gets.
                          type: object
                          properties:
                            cpu:
                              description: Processors.
                              x-kubernetes-preserve-unknown-fields: true
                            memory:
                              description: Memory.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - memory
                        storage:
                          description: Its volumes.
                          type: object
                          properties:
                            dataStorage:
                              description: For data.
                              type: object
                              properties:
                                storageClass:
                                  description: Changing it replaces one server after the other.
                                  type: string
                                size:
                                  description: Its size.
                                  x-kubernetes-preserve-unknown-fields: true
                              required:
                                - size
                            redoLogStorage:
                              description: For the redo log.
                              type: object
                              properties:
                                storageClass:
                                  description: Changing it replaces one server after the other.
                                  type: string
                                size:
                                  description: Its size.
                                  x-kubernetes-preserve-unknown-fields: true
                              required:
                                - size
                            logStorage:
                              description: For log files.
                              type: object
                              properties:
                                storageClass:
                                  description: Changing it replaces one server after the other.
                                  type: string
                                size:
                                  description: Its size.
                                  x-kubernetes-preserve-unknown-fields: true
                              required:
                                - size
                          required:
                            - dataStorage
                            - redoLogStorage
                            - logStorage
                        podFields:
                          description: Further fields of new Pods, their labels and annotations.
                          x-kubernetes-preserve-unknown-fields: true
                          type: object
                      required:
                        - image
                        - resource
                        - storage
                    monitor:
                      description: A monitoring agent beside each new server.
                      type: object
                      properties:
                        image:
                          description: The image of the agent.
                          type: string
                        resource:
                          description: What the container gets.
                          type: object
                          properties:
                            cpu:
                              description: Processors.
                              x-kubernetes-preserve-unknown-fields: true
                            memory:
                              description: Memory.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - memory
                      required:
                        - image
                        - resource
                  required:
                    - zone
                    - replica
                observerTemplate:
                  description: What each server is made of.
                  type: object
                  properties:
                    image:
                      description: The image of OceanBase.
                      type: string
                    resource:
                      description: What the container gets.
                      type: object
                      properties:
                        cpu:
                          description: Processors.
                          x-kubernetes-preserve-unknown-fields: true
                        memory:
                          description: Memory.
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - memory
                    storage:
                      description: Its volumes.
                      type: object
                      properties:
                        dataStorage:
                          description: For data.
                          type: object
                          properties:
                            storageClass:
                              description: Changing it replaces one server after the other.
                              type: string
                            size:
                              description: Its size.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                        redoLogStorage:
                          description: For the redo log.
                          type: object
                          properties:
                            storageClass:
                              description: Changing it replaces one server after the other.
                              type: string
                            size:
                              description: Its size.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                        logStorage:
                          description: For log files.
                          type: object
                          properties:
                            storageClass:
                              description: Changing it replaces one server after the other.
                              type: string
                            size:
                              description: Its size.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                      required:
                        - dataStorage
                        - redoLogStorage
                        - logStorage
                    podFields:
                      description: Further fields of new Pods, their labels and annotations.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                  required:
                    - image
                    - resource
                    - storage
                monitorTemplate:
                  description: A monitoring agent beside each new server.
                  type: object
                  properties:
                    image:
                      description: The image of the agent.
                      type: string
                    resource:
                      description: What the container gets.
                      type: object
                      properties:
                        cpu:
                          description: Processors.
                          x-kubernetes-preserve-unknown-fields: true
                        memory:
                          description: Memory.
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - memory
                  required:
                    - image
                    - resource
              required:
                - clusterName
                - topology
                - observerTemplate
            status:
              description: How far it is.
              type: object
              properties:
                status:
                  description: What the object is doing, or has come to.
                  type: string
                operationContext:
                  description: The flow under way. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: Its tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first.
                      type: string
                    idx:
                      description: How many tasks have begun.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow.
                      type: string
                    failureRule:
                      description: What follows a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Retries of this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Counts the flows of the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: What the flow has decided, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: The item.
                            type: string
                          task:
                            description: Its current task.
                            type: string
                          taskStatus:
                            description: How far it is.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task began.
                      type: string
                      format: date-time
                    deadline:
                      description: When the task fails unless it is done. Absent while the deadline stands still.
                      type: string
                      format: date-time
                    message:
                      description: What is waited for, or the last error.
                      type: string
                observedGeneration:
                  description: The last generation for which nothing was left to do.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition speaks of.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Explanation for a person.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                image:
                  description: The image that runs.
                  default: ""
                  type: string
                observers:
                  description: Its servers.
                  default: []
                  type: array
                  items:
                    type: object
                    properties:
                      server:
                        description: Its address.
                        type: string
                      status:
                        description: Its status.
                        type: string
                    required:
                      - server
                      - status
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: observers.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBServer
    listKind: OBServerList
    plural: observers
    singular: observer
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: What it is doing.
        - name: PodIP
          jsonPath: .status.podIp
          type: string
          description: status.podIp
        - name: ZoneName
          jsonPath: .spec.zone
          type: string
          description: spec.zone
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow under way.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: Its current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Retries of the flow.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since its creation.
      schema:
        openAPIV3Schema:
          type: object
          description: A server with its Pod and volumes. Its OBZone creates it.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: What is wanted.
              type: object
              properties:
                clusterName:
                  description: The name of the cluster in the database; names of children begin with it.
                  type: string
                clusterId:
                  description: Its number.
                  default: 0
                  type: integer
                  format: int64
                  minimum: 0
                backupVolume:
                  description: Mounted in each new server.
                  type: object
                  properties:
                    volume:
                      description: A volume of a Pod.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                  required:
                    - volume
                serviceAccount:
                  description: The account of the Pods.
                  default: default
                  type: string
                zone:
                  description: The name of the zone.
                  type: string
                nodeSelector:
                  description: As in a Pod.
                  type: object
                  additionalProperties:
                    type: string
                affinity:
                  description: As in a Pod.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
                tolerations:
                  description: As in a Pod.
                  type: array
                  items:
                    description: A toleration.
                    x-kubernetes-preserve-unknown-fields: true
                    type: object
                k8sCluster:
                  description: Not supported.
                  type: string
                observerTemplate:
                  description: What each server is made of.
                  type: object
                  properties:
                    image:
                      description: The image of OceanBase.
                      type: string
                    resource:
                      description: What the container gets.
                      type: object
                      properties:
                        cpu:
                          description: Processors.
                          x-kubernetes-preserve-unknown-fields: true
                        memory:
                          description: Memory.
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - memory
                    storage:
                      description: Its volumes.
                      type: object
                      properties:
                        dataStorage:
                          description: For data.
                          type: object
                          properties:
                            storageClass:
                              description: Changing it replaces one server after the other.
                              type: string
                            size:
                              description: Its size.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                        redoLogStorage:
                          description: For the redo log.
                          type: object
                          properties:
                            storageClass:
                              description: Changing it replaces one server after the other.
                              type: string
                            size:
                              description: Its size.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                        logStorage:
                          description: For log files.
                          type: object
                          properties:
                            storageClass:
                              description: Changing it replaces one server after the other.
                              type: string
                            size:
                              description: Its size.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                      required:
                        - dataStorage
                        - redoLogStorage
                        - logStorage
                    podFields:
                      description: Further fields of new Pods, their labels and annotations.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                  required:
                    - image
                    - resource
                    - storage
                monitorTemplate:
                  description: A monitoring agent beside each new server.
                  type: object
                  properties:
                    image:
                      description: The image of the agent.
                      type: string
                    resource:
                      description: What the container gets.
                      type: object
                      properties:
                        cpu:
                          description: Processors.
                          x-kubernetes-preserve-unknown-fields: true
                        memory:
                          description: Memory.
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - memory
                  required:
                    - image
                    - resource
              required:
                - clusterName
                - zone
                - observerTemplate
            status:
              description: How far it is.
              type: object
              properties:
                status:
                  description: What the object is doing, or has come to.
                  type: string
                operationContext:
                  description: The flow under way. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: Its tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first.
                      type: string
                    idx:
                      description: How many tasks have begun.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow.
                      type: string
                    failureRule:
                      description: What follows a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Retries of this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Counts the flows of the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: What the flow has decided, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: The item.
                            type: string
                          task:
                            description: Its current task.
                            type: string
                          taskStatus:
                            description: How far it is.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task began.
                      type: string
                      format: date-time
                    deadline:
                      description: When the task fails unless it is done. Absent while the deadline stands still.
                      type: string
                      format: date-time
                    message:
                      description: What is waited for, or the last error.
                      type: string
                observedGeneration:
                  description: The last generation for which nothing was left to do.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition speaks of.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Explanation for a person.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                image:
                  description: The image that runs.
                  default: ""
                  type: string
                podPhase:
                  description: The phase of its Pod.
                  default: ""
                  type: string
                ready:
                  description: Whether its Pod is ready.
                  default: false
                  type: boolean
                podIp:
                  description: The last address of its Pod.
                  default: ""
                  type: string
                serviceIp:
                  description: The address of its Service, if it has one.
                  type: string
                nodeIp:
                  description: The address of its node.
                  default: ""
                  type: string
                nodeName:
                  description: Its node.
                  type: string
                obStatus:
                  description: What the database says of it.
                  type: string
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obparameters.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBParameter
    listKind: OBParameterList
    plural: obparameters
    singular: obparameter
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: What it is doing.
        - name: ClusterName
          jsonPath: .spec.clusterName
          type: string
          description: spec.clusterName
        - name: Key
          jsonPath: .spec.parameter.name
          type: string
          description: spec.parameter.name
        - name: WantedValue
          jsonPath: .spec.parameter.value
          type: string
          description: spec.parameter.value
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow under way.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: Its current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Retries of the flow.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since its creation.
      schema:
        openAPIV3Schema:
          type: object
          description: A parameter that is kept at a value. Its OBCluster creates it.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: What is wanted.
              type: object
              properties:
                clusterName:
                  description: The name of the cluster in the database; names of children begin with it.
                  type: string
                clusterId:
                  description: Its number.
                  default: 0
                  type: integer
                  format: int64
                  minimum: 0
                tenantName:
                  description: Not supported.
                  type: string
                tenantId:
                  description: Not supported.
                  type: integer
                  format: int64
                parameter:
                  description: What is wanted.
                  type: object
                  properties:
                    name:
                      description: Its name.
                      type: string
                    value:
                      description: Its value.
                      type: string
                  required:
                    - name
                    - value
              required:
                - clusterName
                - parameter
            status:
              description: How far it is.
              type: object
              properties:
                status:
                  description: What the object is doing, or has come to.
                  type: string
                operationContext:
                  description: The flow under way. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: Its tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first.
                      type: string
                    idx:
                      description: How many tasks have begun.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow.
                      type: string
                    failureRule:
                      description: What follows a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Retries of this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Counts the flows of the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: What the flow has decided, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: The item.
                            type: string
                          task:
                            description: Its current task.
                            type: string
                          taskStatus:
                            description: How far it is.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task began.
                      type: string
                      format: date-time
                    deadline:
                      description: When the task fails unless it is done. Absent while the deadline stands still.
                      type: string
                      format: date-time
                    message:
                      description: What is waited for, or the last error.
                      type: string
                observedGeneration:
                  description: The last generation for which nothing was left to do.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition speaks of.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Explanation for a person.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                parameter:
                  description: Its value on each server.
                  default: []
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: Its name.
                        type: string
                      value:
                        description: Its value.
                        type: string
                      zone:
                        description: The zone.
                        type: string
                      server:
                        description: The server.
                        type: string
                    required:
                      - name
                      - value
                      - zone
                      - server
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obtenants.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBTenant
    listKind: OBTenantList
    plural: obtenants
    singular: obtenant
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: What it is doing.
        - name: tenantName
          jsonPath: .spec.tenantName
          type: string
          description: spec.tenantName
        - name: tenantRole
          jsonPath: .status.tenantRole
          type: string
          description: status.tenantRole
        - name: clusterName
          jsonPath: .spec.obcluster
          type: string
          description: spec.obcluster
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow under way.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: Its current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Retries of the flow.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since its creation.
      schema:
        openAPIV3Schema:
          type: object
          description: "A tenant of a cluster: a primary, or the standby of another tenant."
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: What is wanted.
              type: object
              properties:
                obcluster:
                  description: The OBCluster, in the same namespace.
                  type: string
                tenantName:
                  description: Its name in the database.
                  pattern: ^[_a-zA-Z][_a-zA-Z0-9]{0,127}$
                  type: string
                unitNum:
                  description: Units in each zone.
                  type: integer
                  format: int64
                  minimum: 1
                forceDelete:
                  description: Drop it without the recycle bin.
                  default: false
                  type: boolean
                charset:
                  description: Its character set.
                  default: utf8mb4
                  type: string
                collate:
                  description: Its collation, at its creation.
                  type: string
                connectWhiteList:
                  description: Who may connect.
                  default: "%"
                  type: string
                pools:
                  description: Its resources, by zone.
                  minItems: 1
                  type: array
                  items:
                    type: object
                    properties:
                      zone:
                        description: The zone.
                        type: string
                      priority:
                        description: Leaders are in the zones of the highest.
                        default: 1
                        type: integer
                        format: int64
                      type:
                        description: The replica in the zone.
                        type: object
                        properties:
                          name:
                            description: Full or Readonly.
                            type: string
                          replica:
                            description: How many replicas.
                            type: integer
                            format: int64
                          isActive:
                            description: Whether the zone holds a replica.
                            type: boolean
                        required:
                          - name
                          - replica
                          - isActive
                      resource:
                        description: The size of a unit.
                        type: object
                        properties:
                          maxCPU:
                            description: Most processors.
                            x-kubernetes-preserve-unknown-fields: true
                          memorySize:
                            description: Memory.
                            x-kubernetes-preserve-unknown-fields: true
                          minCPU:
                            description: Fewest processors.
                            x-kubernetes-preserve-unknown-fields: true
                          maxIops:
                            description: Most operations a second.
                            type: integer
                            format: int64
                          minIops:
                            description: Fewest operations a second.
                            type: integer
                            format: int64
                          iopsWeight:
                            description: Its share of the disk.
                            type: integer
                            format: int64
                          logDiskSize:
                            description: Room for its log.
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                          - maxCPU
                          - memorySize
                    required:
                      - zone
                      - resource
                tenantRole:
                  description: PRIMARY or STANDBY, at its creation. The status says what it is now.
                  default: PRIMARY
                  type: string
                source:
                  description: Where a standby gets its data.
                  type: object
                  properties:
                    tenant:
                      description: The OBTenant of its primary.
                      type: string
                    restore:
                      description: Not supported.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                credentials:
                  description: Secrets with the key `password`.
                  type: object
                  properties:
                    root:
                      description: Of root.
                      type: string
                    standbyRo:
                      description: Of the user that standbys read the log as.
                      type: string
                scenario:
                  description: Accepted, without effect.
                  type: string
                parameters:
                  description: Not supported.
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: Its name.
                        type: string
                      value:
                        description: Its value.
                        type: string
                    required:
                      - name
                      - value
                variables:
                  description: Not supported.
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: Its name.
                        type: string
                      value:
                        description: Its value.
                        type: string
                    required:
                      - name
                      - value
              required:
                - obcluster
                - tenantName
                - unitNum
                - pools
            status:
              description: How far it is.
              type: object
              properties:
                status:
                  description: What the object is doing, or has come to.
                  type: string
                operationContext:
                  description: The flow under way. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: Its tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first.
                      type: string
                    idx:
                      description: How many tasks have begun.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow.
                      type: string
                    failureRule:
                      description: What follows a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Retries of this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Counts the flows of the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: What the flow has decided, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: The item.
                            type: string
                          task:
                            description: Its current task.
                            type: string
                          taskStatus:
                            description: How far it is.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task began.
                      type: string
                      format: date-time
                    deadline:
                      description: When the task fails unless it is done. Absent while the deadline stands still.
                      type: string
                      format: date-time
                    message:
                      description: What is waited for, or the last error.
                      type: string
                observedGeneration:
                  description: The last generation for which nothing was left to do.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition speaks of.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Explanation for a person.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                resourcePool:
                  description: Its pools in the database.
                  default: []
                  type: array
                  items:
                    type: object
                    properties:
                      zoneList:
                        description: The zone.
                        type: string
                      unitNum:
                        description: How many units.
                        type: integer
                        format: int64
                      unitConfig:
                        description: The size of a unit.
                        type: object
                        properties:
                          maxCPU:
                            description: Most processors.
                            x-kubernetes-preserve-unknown-fields: true
                          memorySize:
                            description: Memory.
                            x-kubernetes-preserve-unknown-fields: true
                          minCPU:
                            description: Fewest processors.
                            x-kubernetes-preserve-unknown-fields: true
                          maxIops:
                            description: Most operations a second.
                            type: integer
                            format: int64
                          minIops:
                            description: Fewest operations a second.
                            type: integer
                            format: int64
                          iopsWeight:
                            description: Its share of the disk.
                            type: integer
                            format: int64
                          logDiskSize:
                            description: Room for its log.
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                          - maxCPU
                          - memorySize
                      type:
                        description: The replica in the zone.
                        type: object
                        properties:
                          name:
                            description: Full or Readonly.
                            type: string
                          replica:
                            description: How many replicas.
                            type: integer
                            format: int64
                          isActive:
                            description: Whether the zone holds a replica.
                            type: boolean
                        required:
                          - name
                          - replica
                          - isActive
                      units:
                        description: Always empty.
                        type: array
                        items:
                          description: A unit.
                          x-kubernetes-preserve-unknown-fields: true
                          type: object
                    required:
                      - zoneList
                      - unitNum
                      - unitConfig
                      - type
                      - units
                tenantRecordInfo:
                  description: What the database says of it.
                  type: object
                  properties:
                    tenantID:
                      description: Its number.
                      type: integer
                      format: int64
                    primaryZone:
                      description: Where its leaders are.
                      type: string
                    locality:
                      description: Where its replicas are.
                      type: string
                    poolList:
                      description: Its pools.
                      type: string
                    connectWhiteList:
                      description: Who may connect.
                      type: string
                    charset:
                      description: Its character set.
                      type: string
                  required:
                    - tenantID
                    - primaryZone
                    - locality
                    - poolList
                tenantRole:
                  description: Its role in the database.
                  type: string
                credentials:
                  description: Secrets with the key `password`.
                  type: object
                  properties:
                    root:
                      description: Of root.
                      type: string
                    standbyRo:
                      description: Of the user that standbys read the log as.
                      type: string
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obtenantoperations.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBTenantOperation
    listKind: OBTenantOperationList
    plural: obtenantoperations
    singular: obtenantoperation
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: What it is doing.
        - name: Type
          jsonPath: .spec.type
          type: string
          description: spec.type
        - name: PrimaryTenant
          jsonPath: .status.primaryTenant.spec.tenantName
          type: string
          description: status.primaryTenant.spec.tenantName
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow under way.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: Its current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Retries of the flow.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since its creation.
      schema:
        openAPIV3Schema:
          type: object
          description: One operation on tenants of its namespace.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: What is wanted.
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: the spec cannot be changed; create another object
              type: object
              properties:
                type:
                  description: SWITCHOVER, FAILOVER or CHANGE_PASSWORD.
                  type: string
                switchover:
                  description: For SWITCHOVER.
                  type: object
                  properties:
                    primaryTenant:
                      description: The OBTenant to demote.
                      type: string
                    standbyTenant:
                      description: The OBTenant to promote.
                      type: string
                  required:
                    - primaryTenant
                    - standbyTenant
                failover:
                  description: For FAILOVER.
                  type: object
                  properties:
                    standbyTenant:
                      description: The OBTenant to activate.
                      type: string
                  required:
                    - standbyTenant
                changePwd:
                  description: For CHANGE_PASSWORD.
                  type: object
                  properties:
                    tenant:
                      description: The OBTenant.
                      type: string
                    secretRef:
                      description: The Secret with the new password.
                      type: string
                  required:
                    - tenant
                    - secretRef
                force:
                  description: Fail over although the primary is alive.
                  type: boolean
              required:
                - type
            status:
              description: How far it is.
              type: object
              properties:
                status:
                  description: What the object is doing, or has come to.
                  type: string
                operationContext:
                  description: The flow under way. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: Its tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first.
                      type: string
                    idx:
                      description: How many tasks have begun.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow.
                      type: string
                    failureRule:
                      description: What follows a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Retries of this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Counts the flows of the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: What the flow has decided, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: The item.
                            type: string
                          task:
                            description: Its current task.
                            type: string
                          taskStatus:
                            description: How far it is.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task began.
                      type: string
                      format: date-time
                    deadline:
                      description: When the task fails unless it is done. Absent while the deadline stands still.
                      type: string
                      format: date-time
                    message:
                      description: What is waited for, or the last error.
                      type: string
                observedGeneration:
                  description: The last generation for which nothing was left to do.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition speaks of.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Explanation for a person.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                primaryTenant:
                  description: The first tenant, as it was at the start.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
                secondaryTenant:
                  description: The standby of a switchover, as it was at the start.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obresourcerescues.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: rescue
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBResourceRescue
    listKind: OBResourceRescueList
    plural: obresourcerescues
    singular: obresourcerescue
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: What it is doing.
        - name: Type
          type: string
          jsonPath: .spec.type
          description: What is asked for.
        - name: Target
          type: string
          jsonPath: .spec.targetResName
          description: The object to steer.
        - name: Message
          type: string
          jsonPath: .status.message
          description: Why it was refused.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since its creation.
      schema:
        openAPIV3Schema:
          type: object
          description: Asks, once, for something to be done about the flow of another object.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: What is wanted.
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: the spec cannot be changed; create another object
              type: object
              properties:
                type:
                  description: "What to do: retry, skip, reset, cancel, delete, ignore-deletion."
                  maxLength: 253
                  type: string
                targetKind:
                  description: Kind of the object to steer.
                  maxLength: 253
                  type: string
                targetResName:
                  description: Its name, in the namespace of the rescue.
                  maxLength: 253
                  type: string
                targetStatus:
                  description: "For reset: the status to go to."
                  maxLength: 253
                  type: string
                targetGV:
                  description: Its group and version; only those of the operator are allowed.
                  maxLength: 253
                  type: string
                namespace:
                  description: Its namespace; only that of the rescue is allowed.
                  maxLength: 253
                  type: string
              required:
                - type
                - targetKind
                - targetResName
            status:
              description: How far it is.
              type: object
              properties:
                status:
                  description: Successful or Failed. Both are final.
                  type: string
                message:
                  description: Why it was refused, or what is left to do.
                  type: string
