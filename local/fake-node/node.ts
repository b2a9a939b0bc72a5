import type { TypedObject } from '../../kube/object.js';

/** The label selector for the nodes that kwok simulates. */
export const fakeNodeSelector = 'type=kwok';

export const fakeNodeName = 'drover-node-0';

/** The single node that all pods are scheduled on. It is large enough never to fill up. */
export function fakeNode(): TypedObject {
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name: fakeNodeName,
      labels: { type: 'kwok', 'kubernetes.io/hostname': fakeNodeName, 'kubernetes.io/os': 'linux' },
    },
  };
}

/** The node's capacity, which is part of its status. */
export function fakeNodeStatus(): TypedObject {
  const size = { cpu: '64', memory: '256Gi', pods: '5000' };
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: fakeNodeName },
    status: { allocatable: size, capacity: size },
  };
}
