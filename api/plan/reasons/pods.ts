import type { ReasonGroup } from './entry.js';

export const POD_ACTIONS = {
  title: 'A command or a Service call failed',
  intro:
    'These reasons appear on Exec actions, on HTTP actions with `service`, and on readers of secret outputs.',
  reasons: {
    CommandFailed: [
      'The command ran, and its exit code or its output is not a success.',
      'Check what it has changed before you retry.',
    ],
    CommandNotStarted: [
      'Kubernetes could not start the command.',
      'Check the node, and that the image has the program and, for stdin, a shell.',
    ],
    CommandResultLost: [
      'The command may have started, but its result is unknown.',
      'Check the pod, then retry or skip the action.',
    ],
    ContainerNotFound: [
      'The pod has no such container, or has several and no default.',
      'Set `exec.container`.',
    ],
    NoEndpoints: [
      'The Service or its port does not exist, or has no ready pod.',
      'Check the Service and its pods.',
    ],
    PodNotRunning: [
      'No matching pod is running and, for a selector, ready.',
      'Check the pods, or correct `exec.pod`.',
    ],
    SecretOutputMissing: [
      'A secret output or a response was not stored, or its Secret is gone, was changed or has a seal key that was removed.',
      'Restore that key and repeat the command. Otherwise repeat the action that declares it, or do the step by hand.',
    ],
    SeveralPods: ['Several ready pods match the selector.', 'Narrow the selector, or set `exec.select`.'],
    SimulatedPod: ['The local environment runs no containers.', 'Run the plan on a real cluster.'],
  },
} satisfies ReasonGroup;
