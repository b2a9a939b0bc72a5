import { createBcsPeer } from './bcs.js';
import { createDroverPeer } from './drover.js';
import { createKubeVelaPeer } from './kubevela.js';
import type { Peer } from './peer.js';

/** Controllers that can be measured. */
export const PEERS = ['drover', 'bcs', 'kubevela'] as const;
export type PeerName = (typeof PEERS)[number];

/** Options for the adapters. */
export interface PeerOptions {
  /** For Drover: the service account that actions run as. */
  serviceAccount?: string;
  /** For KubeVela: the step definition that makes a call. */
  step?: string;
  stepNamespace?: string;
}

/** Creates the adapter for a controller. */
export function createPeer(name: PeerName, options: PeerOptions): Peer {
  switch (name) {
    case 'drover':
      return createDroverPeer(options);
    case 'bcs':
      return createBcsPeer();
    case 'kubevela':
      return createKubeVelaPeer(options);
  }
}
