import { stringify } from 'yaml';

/**
 * Pod template annotations that control how a Job's pods, or any other pods, behave on the fake node, where no
 * container actually runs.
 */
export const fakePodAnnotations = {
  /** How long a Job's pod runs, as a Go duration (`2s`, `150ms`). Default 200 ms. */
  duration: 'sim.drover.dev/duration',
  /** The exit code of every container, as a string. Default `"0"`; any other value fails the pod. */
  exitCode: 'sim.drover.dev/exit-code',
  /** With any value: the pod runs until it is deleted or its Job's deadline passes. */
  hang: 'sim.drover.dev/hang',
  /** The containers' termination message. Default empty. */
  message: 'sim.drover.dev/message',
  /** How long a deleted pod takes to terminate, as a Go duration. Default 1 s. The grace period does not shorten it. */
  stop: 'sim.drover.dev/stop',
  /** With any value: a deleted pod stays Terminating, like a pod on a dead node. */
  neverStops: 'sim.drover.dev/never-stops',
} as const;

const exists = (key: string, yes: boolean): object => ({ key, operator: yes ? 'Exists' : 'DoesNotExist' });
const annotation = (name: string): string => `.metadata.annotations["${name}"]`;

/** The node's Lease, which kwok renews, keeps these conditions current. */
const nodeTemplate = `conditions:
{{ range NodeConditions }}
- {type: {{ .type | Quote }}, status: {{ .status | Quote }}, reason: {{ .reason | Quote }}, message: {{ .message | Quote }}, lastHeartbeatTime: {{ Now | Quote }}, lastTransitionTime: {{ Now | Quote }}}
{{ end }}
`;

const startTemplate = `phase: Running
startTime: {{ Now | Quote }}
conditions:
- {type: Initialized, status: "True", lastTransitionTime: {{ Now | Quote }}}
- {type: Ready, status: "True", lastTransitionTime: {{ Now | Quote }}}
- {type: ContainersReady, status: "True", lastTransitionTime: {{ Now | Quote }}}
containerStatuses:
{{ range .spec.containers }}
- {name: {{ .name | Quote }}, image: {{ .image | Quote }}, imageID: "", ready: true, started: true, restartCount: 0, state: {running: {startedAt: {{ Now | Quote }}}}}
{{ end }}
`;

const endTemplate = `{{ $a := or .metadata.annotations dict }}
{{ $code := or ( index $a "${fakePodAnnotations.exitCode}" ) "0" }}
{{ $message := or ( index $a "${fakePodAnnotations.message}" ) "" }}
phase: {{ if eq $code "0" }}Succeeded{{ else }}Failed{{ end }}
conditions:
- {type: Initialized, status: "True", reason: PodCompleted}
- {type: Ready, status: "False", reason: PodCompleted, lastTransitionTime: {{ Now | Quote }}}
- {type: ContainersReady, status: "False", reason: PodCompleted, lastTransitionTime: {{ Now | Quote }}}
containerStatuses:
{{ range .spec.containers }}
- {name: {{ .name | Quote }}, image: {{ .image | Quote }}, imageID: "", ready: false, started: false, restartCount: 0, state: {terminated: {exitCode: {{ $code }}, reason: {{ if eq $code "0" }}Completed{{ else }}Error{{ end }}, message: {{ $message | Quote }}, startedAt: {{ Now | Quote }}, finishedAt: {{ Now | Quote }}}}}
{{ end }}
`;

/**
 * Builds the kwok stages file of the fake node. Pods start immediately, Job pods end as their annotations specify, and
 * deleted pods are removed after one second or their annotated delay. kwok has no built-in stages, so another one
 * makes the node ready. `remove` leaves finalizers alone, because the Job controller uses them to count pods.
 */
export function buildKwokStages(): string {
  const pod = { apiGroup: 'v1', kind: 'Pod' };
  const stage = (name: string, spec: object): object => ({
    apiVersion: 'kwok.x-k8s.io/v1alpha1',
    kind: 'Stage',
    metadata: { name },
    spec: { resourceRef: pod, ...spec },
  });
  const patch = (template: string): object => ({
    patches: [{ subresource: 'status', root: 'status', template }],
  });
  return [
    stage('node-ready', {
      resourceRef: { apiGroup: 'v1', kind: 'Node' },
      selector: {
        matchExpressions: [
          {
            key: '.status.conditions.[] | select(.type == "Ready") | .status',
            operator: 'NotIn',
            values: ['True'],
          },
        ],
      },
      next: patch(nodeTemplate),
    }),
    stage('start', {
      selector: {
        matchExpressions: [exists('.metadata.deletionTimestamp', false), exists('.status.startTime', false)],
      },
      next: patch(startTemplate),
    }),
    stage('end', {
      selector: {
        matchExpressions: [
          exists('.metadata.deletionTimestamp', false),
          { key: '.status.phase', operator: 'In', values: ['Running'] },
          { key: '.metadata.ownerReferences.[].kind', operator: 'In', values: ['Job'] },
          exists(annotation(fakePodAnnotations.hang), false),
        ],
      },
      delay: {
        durationMilliseconds: 200,
        durationFrom: { expressionFrom: annotation(fakePodAnnotations.duration) },
      },
      next: patch(endTemplate),
    }),
    stage('remove', {
      selector: {
        matchExpressions: [
          exists('.metadata.deletionTimestamp', true),
          exists(annotation(fakePodAnnotations.neverStops), false),
          // kwok deletes by name, with no grace period. If that change matched again, a second deletion would hit
          // whichever pod has the name by then.
          exists('.metadata.deletionGracePeriodSeconds | select(. > 0)', true),
        ],
      },
      delay: {
        durationMilliseconds: 1000,
        durationFrom: { expressionFrom: annotation(fakePodAnnotations.stop) },
      },
      next: { delete: true },
    }),
  ]
    .map((document) => stringify(document, { lineWidth: 0 }))
    .join('---\n');
}
