# Moves a claim that VolSync replicates with restic or rsyncTLS. A Planned move ends with a sync that began after the stop.
# Both modes then park the source and the destination, so that neither overwrites the claim at the new site.
#
# Limits:
# - With restic, the age is that of the last restored backup. If the source backs up a clone or a snapshot, the data is
#   older by the time that VolSync needs to create that.
# - With rsyncTLS, the age is that of the transfer before the last, because a destination sees only when a transfer ends.
# - If the old site or the repository is lost during a transfer into the claim itself, the claim has files from two points in time.
# - After eight failed restores, VolSync no longer shows what the claim has. An Emergency run then stops at restore-is-not-empty.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: move-volsync }
spec:
  parameters:
    - { name: from, required: true }
    - { name: to, required: true }
    - { name: namespace, required: true }
    - { name: claim, required: true, description: The claim that the application mounts at both sites. }
    - { name: source, required: true, description: The ReplicationSource at the active site. }
    - { name: destination, required: true, description: The ReplicationDestination at the standby. }
  actions:
    - name: destination
      type: Wait
      target: &to { kubeconfigSecretRef: { name: '{{ .params.to }}' } }
      timeout: 30s
      wait:
        for: &destination
          apiVersion: volsync.backube/v1alpha1
          kind: ReplicationDestination
          namespace: '{{ .params.namespace }}'
          name: '{{ .params.destination }}'
        condition: 'true'
      outputs:
        receives: object != null && !(has(object.spec.paused) && object.spec.paused)
        pulls: object != null && has(object.spec.restic)
        # Without the claim as its destinationPVC, it leaves a snapshot from which the claim must be created.
        replaces: >-
          object != null && !["restic", "rsyncTLS"].exists(mover, mover in object.spec &&
          "destinationPVC" in object.spec[mover] && object.spec[mover].destinationPVC == params.claim)
        tag: 'object == null ? "" : "drover-" + object.metadata.resourceVersion'
        hasFailed: &failed >-
          object != null && has(object.status) && has(object.status.latestMoverStatus) &&
          has(object.status.latestMoverStatus.result) && object.status.latestMoverStatus.result == "Failed"
        lastSync: >-
          object == null || has(object.spec.paused) && object.spec.paused || !has(object.status) || !has(object.status.lastSyncTime) ? "" :
          !has(object.spec.restic) ? dyn(timestamp(object.status.lastSyncTime) - duration(object.status.lastSyncDuration)) :
          object.status.latestMoverStatus.result == "Successful" && object.status.latestMoverStatus.logs.contains("restoring snapshot ") ?
            object.status.latestMoverStatus.logs.split("restoring snapshot ")[1].split(" at ")[1].split(" by ")[0] : ""
        gap: >-
          object == null || has(object.spec.paused) && object.spec.paused ?
            params.claim + " is not replicated to " + params.to + "; run the plan that ends in -rejoin-" + params.to :
          !has(object.spec.restic) && !has(object.spec.rsyncTLS) ?
            params.destination + " has neither restic nor rsyncTLS, and no other mover proves what it has copied" :
          !["restic", "rsyncTLS"].exists(mover, mover in object.spec && (
            "destinationPVC" in object.spec[mover] && object.spec[mover].destinationPVC == params.claim ||
            "copyMethod" in object.spec[mover] && object.spec[mover].copyMethod == "Snapshot")) ?
            params.destination + " does not fill " + params.claim + "; set destinationPVC to it, or copyMethod to Snapshot" :
          has(object.spec.restic) != (has(object.spec.trigger) && has(object.spec.trigger.schedule)) ?
            params.destination + " needs a trigger.schedule with restic, and no trigger with rsyncTLS" :
          has(object.spec.restic) && (has(object.spec.restic.restoreAsOf) || has(object.spec.restic.previous)) ?
            params.destination + " restores an old backup; remove restoreAsOf and previous" :
          !has(object.status) || !has(object.status.lastSyncTime) ?
            params.destination + " has not received anything yet" :
          has(object.spec.restic) && object.status.latestMoverStatus.result == "Failed" ?
            params.destination + " has failed to restore; its status.latestMoverStatus has the log" :
          has(object.spec.restic) && object.status.latestMoverStatus.logs.contains("No eligible snapshots") ?
            params.destination + " found no backup; check that both sites use one repository" : ""
    - name: source
      type: Wait
      when: &planned runMode != "Emergency"
      target: &from { kubeconfigSecretRef: { name: '{{ .params.from }}' } }
      timeout: 30s
      wait:
        for: &source
          apiVersion: volsync.backube/v1alpha1
          kind: ReplicationSource
          namespace: '{{ .params.namespace }}'
          name: '{{ .params.source }}'
        condition: 'true'
      outputs:
        tag: 'object == null ? "" : "drover-" + object.metadata.resourceVersion'
        gap: >-
          object == null || has(object.spec.paused) && object.spec.paused ?
            params.from + " does not send " + params.claim + "; run the plan that ends in -rejoin-" + params.to :
          object.spec.sourcePVC != params.claim ?
            params.source + " copies " + object.spec.sourcePVC + " and not " + params.claim :
          has(object.spec.trigger) && has(object.spec.trigger.manual) && !has(object.spec.trigger.schedule) ?
            params.source + " copies only on request; give it a trigger.schedule" :
          has(object.status) && has(object.status.latestMoverStatus) && has(object.status.latestMoverStatus.result) &&
          object.status.latestMoverStatus.result == "Failed" ?
            params.source + " has failed to send; its status.latestMoverStatus has the log" :
          has(object.status) && has(object.status.latestMoverStatus) && has(object.status.latestMoverStatus.logs) &&
          object.status.latestMoverStatus.logs.contains("Directory is empty") ?
            params.claim + " is empty, and VolSync makes no backup of that; put a file into it" : ""
    # VolSync reports a failure only after eight attempts, which take a quarter of an hour or more.
    - name: backups
      type: Wait
      when: *planned
      target: *from
      timeout: 30s
      wait: &jobs
        for:
          apiVersion: batch/v1
          kind: Job
          namespace: '{{ .params.namespace }}'
          selector: { matchLabels: { app.kubernetes.io/created-by: volsync } }
        allowEmpty: true
        condition: size(objects) >= 0
      outputs:
        gap: >-
          objects.exists(job, has(job.status.failed) && job.status.failed > 1 && !has(job.status.succeeded) &&
          job.metadata.ownerReferences.exists(owner, owner.kind == "ReplicationSource" && owner.name == params.source)) ?
            "the backups of " + params.claim + " fail; read the log of their Job at " + params.from +
            ", and if it shows a stale lock, set spec.restic.unlock of " + params.source : ""
    - name: restores
      type: Wait
      when: *planned
      target: *to
      timeout: 30s
      wait: *jobs
      outputs:
        gap: >-
          outputs.destination.values.pulls &&
          objects.exists(job, has(job.status.failed) && job.status.failed > 1 && !has(job.status.succeeded) &&
          job.metadata.ownerReferences.exists(owner, owner.kind == "ReplicationDestination" && owner.name == params.destination)) ?
            "the restores of " + params.claim + " fail; read the log of their Job at " + params.to : ""
    # A gap stops no Emergency run. To start on what the claim has anyway, continue the run and skip this step.
    - name: is-replicated
      type: Wait
      when: runMode == "Emergency"
      target: *to
      timeout: 10s
      wait:
        for: *destination
        condition: has(object.spec.restic) || has(object.status.lastSyncTime)
        failWhen: object == null || has(object.spec.paused) && object.spec.paused
    # A sync that is running takes a new tag when it ends, although it has older data. So only the second is the final one.
    - name: send
      type: KubernetesResource
      when: *planned
      target: *from
      resource:
        operation: Patch
        manifest: |
          apiVersion: volsync.backube/v1alpha1
          kind: ReplicationSource
          metadata: { namespace: '{{ .params.namespace }}', name: '{{ .params.source }}' }
          spec: { trigger: { manual: '{{ .outputs.source.values.tag }}' } }
    - name: sent
      type: Wait
      when: *planned
      target: *from
      timeout: 4h
      wait:
        for: *source
        jsonPath: '{.status.lastManualSync}'
        value: '{{ .outputs.source.values.tag }}'
        failWhen: *failed
    - name: send-again
      type: KubernetesResource
      when: *planned
      target: *from
      resource:
        operation: Patch
        manifest: |
          apiVersion: volsync.backube/v1alpha1
          kind: ReplicationSource
          metadata: { namespace: '{{ .params.namespace }}', name: '{{ .params.source }}' }
          spec: { trigger: { manual: '{{ .outputs.source.values.tag }}-final' } }
    - name: final
      type: Wait
      when: *planned
      target: *from
      timeout: 4h
      wait:
        {
          for: *source,
          jsonPath: '{.status.lastManualSync}',
          value: '{{ .outputs.source.values.tag }}-final',
          failWhen: *failed,
        }
      outputs:
        log: 'has(object.spec.restic) ? object.status.latestMoverStatus.logs : ""'
    - name: restore
      type: KubernetesResource
      when: outputs.destination.values.receives && outputs.destination.values.pulls
      target: *to
      resource:
        operation: Patch
        manifest: |
          apiVersion: volsync.backube/v1alpha1
          kind: ReplicationDestination
          metadata: { namespace: '{{ .params.namespace }}', name: '{{ .params.destination }}' }
          spec:
            trigger: { manual: '{{ .outputs.destination.values.tag }}' }
            restic: { enableFileDeletion: true }
    # The repository may be lost with the old site. If the mover fails or cannot start, an Emergency run goes on with
    # the last restore. It never ends a mover that runs, which would leave torn files.
    # VolSync shortens the name of a Job that would be too long.
    - name: mover-starts
      type: Wait
      when: &may-fall-back >-
        runMode == "Emergency" && outputs.destination.values.receives && outputs.destination.values.pulls &&
        size(params.destination) <= 51
      wait: { duration: 5s }
    - name: mover
      type: Wait
      when: *may-fall-back
      target: *to
      timeout: 4h
      wait:
        for:
          apiVersion: v1
          kind: Pod
          namespace: '{{ .params.namespace }}'
          selector: { matchLabels: { job-name: 'volsync-dst-{{ .params.destination }}' } }
        allowEmpty: true
        condition: >-
          objects.all(pod, pod.status.phase in ["Succeeded", "Failed"] ||
          has(pod.status.conditions) && pod.status.conditions.exists(one, has(one.reason) && one.reason == "Unschedulable") ||
          has(pod.status.containerStatuses) && pod.status.containerStatuses.exists(one, has(one.state.waiting) &&
            one.state.waiting.reason in ["ImagePullBackOff", "CreateContainerConfigError"]))
      outputs:
        hasFailed: size(objects) > 0 && objects.all(pod, pod.status.phase != "Succeeded")
    - name: restored
      type: Wait
      when: >-
        outputs.destination.values.receives && outputs.destination.values.pulls && !outputs.destination.values.hasFailed &&
        (outputs.mover.phase != "Succeeded" || !outputs.mover.values.hasFailed)
      target: *to
      timeout: 4h
      wait:
        for: *destination
        jsonPath: '{.status.lastManualSync}'
        value: '{{ .outputs.destination.values.tag }}'
        failWhen: *failed
    - name: receive-final
      type: KubernetesResource
      when: &receives-final runMode != "Emergency" && (outputs.destination.values.pulls || outputs.destination.values.replaces)
      target: *to
      resource:
        operation: Patch
        manifest: |
          apiVersion: volsync.backube/v1alpha1
          kind: ReplicationDestination
          metadata: { namespace: '{{ .params.namespace }}', name: '{{ .params.destination }}' }
          spec: { trigger: { manual: '{{ .outputs.destination.values.tag }}-final' } }
    # The destination may have taken its snapshot of the final transfer before it got the tag, and then waits for another.
    - name: send-for-snapshot
      type: KubernetesResource
      when: runMode != "Emergency" && !outputs.destination.values.pulls && outputs.destination.values.replaces
      target: *from
      resource:
        operation: Patch
        manifest: |
          apiVersion: volsync.backube/v1alpha1
          kind: ReplicationSource
          metadata: { namespace: '{{ .params.namespace }}', name: '{{ .params.source }}' }
          spec: { trigger: { manual: '{{ .outputs.source.values.tag }}-again' } }
    - name: received-final
      type: Wait
      when: *receives-final
      target: *to
      timeout: 4h
      wait:
        for: *destination
        jsonPath: '{.status.lastManualSync}'
        value: '{{ .outputs.destination.values.tag }}-final'
        failWhen: *failed
      outputs:
        gap: >-
          !has(object.spec.restic) || object.status.latestMoverStatus.logs.contains("restoring snapshot ") &&
          outputs.final.values.log.contains("snapshot " +
            object.status.latestMoverStatus.logs.split("restoring snapshot ")[1].split(" ")[0] + " saved") ?
            "" : params.to + " has not restored the final backup; check that both sites use one repository"
    # VolSync reports success for a restore from an empty or a wrong repository, so only its log proves that the claim has data.
    # To start on the claim without that proof, continue the run and skip this step.
    - name: restore-is-not-empty
      type: Wait
      when: >-
        outputs.destination.values.receives && outputs.destination.values.pulls &&
        (outputs.restored.phase == "Succeeded" || outputs.destination.values.lastSync == "")
      target: *to
      timeout: 20s
      wait:
        for: *destination
        condition: >-
          object.status.latestMoverStatus.result == "Successful" && object.status.latestMoverStatus.logs.contains("restoring snapshot ")
        failWhen: object.status.latestMoverStatus.logs.contains("No eligible snapshots")
    - name: park
      type: KubernetesResource
      when: outputs.destination.values.receives
      target: *to
      resource:
        operation: Patch
        manifest: |
          apiVersion: volsync.backube/v1alpha1
          kind: ReplicationDestination
          metadata: { namespace: '{{ .params.namespace }}', name: '{{ .params.destination }}' }
          spec: { paused: true }
      outputs:
        image: 'has(object.status.latestImage) ? object.status.latestImage.name : ""'
        # Only this proof lets a rejoin overwrite the old claim without an approval. A skipped step leaves none.
        mark: >-
          outputs.final.phase == "Succeeded" && (outputs["received-final"].phase == "Succeeded" ||
          !outputs.destination.values.pulls && !outputs.destination.values.replaces) ? "all-sent" : "parked"
    # Kubernetes fills a claim only when it is created.
    - name: claim
      type: Wait
      when: &replaces outputs.destination.values.receives && outputs.destination.values.replaces
      target: *to
      timeout: 30s
      wait:
        for:
          apiVersion: v1
          kind: PersistentVolumeClaim
          namespace: '{{ .params.namespace }}'
          name: '{{ .params.claim }}'
      outputs:
        labels: 'has(object.metadata.labels) ? object.metadata.labels : {}'
        spec: >-
          {"accessModes": object.spec.accessModes, "resources": object.spec.resources, "volumeMode": object.spec.volumeMode,
          "storageClassName": has(object.spec.storageClassName) ? object.spec.storageClassName : null,
          "dataSource": {"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": outputs.park.values.image}}
    - name: delete-claim
      type: KubernetesResource
      when: *replaces
      target: *to
      resource:
        operation: Delete
        manifest: |
          apiVersion: v1
          kind: PersistentVolumeClaim
          metadata: { namespace: '{{ .params.namespace }}', name: '{{ .params.claim }}' }
    - name: create-claim
      type: KubernetesResource
      when: *replaces
      target: *to
      resource:
        operation: Create
        manifest: |
          apiVersion: v1
          kind: PersistentVolumeClaim
          metadata:
            namespace: '{{ .params.namespace }}'
            name: '{{ .params.claim }}'
            labels: {{ .outputs.claim.values.labels | toJson }}
          spec: {{ .outputs.claim.values.spec | toJson }}
    - name: park-source
      type: KubernetesResource
      target: *from
      emergency: &owed { timeout: 10s, retryLimit: 0, tolerateFailure: true, catchUp: true }
      resource:
        operation: Patch
        allowEmpty: true
        manifest: |
          apiVersion: volsync.backube/v1alpha1
          kind: ReplicationSource
          metadata: { namespace: '{{ .params.namespace }}', name: '{{ .params.source }}' }
          spec: { paused: true, trigger: { manual: '{{ .outputs.park.values.mark | default "parked" }}' } }
    # A paused source keeps the clone of an unfinished sync, and would send that old data first when it is used again.
    - name: end-sync
      type: KubernetesResource
      target: *from
      emergency: *owed
      resource:
        operation: Patch
        subresource: status
        allowEmpty: true
        readBack: false
        onConflict: Skip
        manifest: |
          apiVersion: volsync.backube/v1alpha1
          kind: ReplicationSource
          metadata: { namespace: '{{ .params.namespace }}', name: '{{ .params.source }}' }
          status: { lastManualSync: '{{ .outputs.park.values.mark | default "parked" }}', lastSyncStartTime: null }
