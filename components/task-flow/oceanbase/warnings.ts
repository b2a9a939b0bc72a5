/** The operator's part of the catalog of warnings. It is here because an operator imports only the kit. */
import type { Violation } from 'drover/operator';

export const OCEANBASE_WARNINGS = {
  ObjectMissing: [
    'Harmless',
    'A spec names an OBCluster or an OBTenant that does not exist.',
    'Nothing happens until that object is created.',
  ],
  ParameterRemoved: [
    'Harmless',
    'A parameter is removed from `spec.parameters`.',
    'The database keeps its last value, and the cluster is not Ready until you list or accept it.',
  ],
  ClusterIdZero: [
    'Harmless',
    '`spec.clusterId` is 0, and OceanBase needs at least 1.',
    'A new cluster can fail to start. It holds no data by then.',
  ],
  UnknownPodVariable: [
    'Harmless',
    '`podFields` uses an unknown variable.',
    'The API server rejects the Pod, and the status of the server says so.',
  ],
  StandbyNotReplaying: [
    'Requested',
    'A standby is restored with `replayEnabled: false`, or up to a `timestamp` or `scn` without a replay.',
    'It stays a copy of that state, so a failover to it has none of the later writes.',
  ],
  TimestampWithoutOffset: [
    'WrongResult',
    'A restore point has no time zone offset.',
    'The restore uses the time zone of the database, and can end hours from the intended point.',
  ],
} as const;

declare const CATALOGED: unique symbol;

/** The result of every `warn` function of this operator. */
export type Warning = Violation & { readonly [CATALOGED]: true };

export const asWarnings = (_code: keyof typeof OCEANBASE_WARNINGS, found: Violation[]): Warning[] =>
  found as Warning[];

/** Returns no warnings if the rule holds. */
export const warnUnless = (
  code: keyof typeof OCEANBASE_WARNINGS,
  holds: boolean,
  path: string,
  message: string,
): Warning[] => asWarnings(code, holds ? [] : [{ path, message }]);
