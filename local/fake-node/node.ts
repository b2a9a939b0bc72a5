import { FAKE_NODE_NAME } from '../../api/core/pod-status.js';
import type { TypedObject } from '../../kube/object.js';

export { FAKE_NODE_NAME };

/** The label selector for the nodes that kwok simulates. */
export const fakeNodeSelector = 'type=kwok';

/** The single node that all pods are scheduled on. It is large enough never to fill up. */
export function fakeNode(): TypedObject {
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name: FAKE_NODE_NAME,
      labels: { type: 'kwok', 'kubernetes.io/hostname': FAKE_NODE_NAME, 'kubernetes.io/os': 'linux' },
    },
  };
}

/** The node's capacity, which is part of its status. */
export function fakeNodeStatus(): TypedObject {
  const size = { cpu: '64', memory: '256Gi', pods: '5000', 'ephemeral-storage': '10Ti' };
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: FAKE_NODE_NAME },
    status: { allocatable: size, capacity: size },
  };
}
