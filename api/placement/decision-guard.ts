/** The admission guard that rejects hand edits of an application's decisions (P26). */
import { GROUP } from '../core/group.js';
import type { AdmissionGuard } from '../core/kind-descriptor.js';
import {
  DECISION_MANAGER,
  OCM_APIS,
  PLACEMENT_ANNOTATIONS,
  RAMEN_ANNOTATIONS,
  RAMEN_LABELS,
} from './names.js';
import { PLACEMENT_RULE } from './placement-rule.js';

/** With the value "true" on a PlacementDecision or PlacementRule, allows edits until Drover next writes it. */
export const ALLOW_EDIT_ANNOTATION = `${GROUP}/allow-edit`;

const hasKey = (map: 'labels' | 'annotations', key: string): string =>
  `(has(oldObject.metadata.${map}) && "${key}" in oldObject.metadata.${map})`;

/**
 * The bridge does not know the workers' identity, so Drover's writes are recognized by their field manager. That stops
 * accidents; RBAC stops intent.
 */
const NOT_DROVER = {
  name: 'not-drover',
  expression: `!has(request.options.fieldManager) || request.options.fieldManager != "${DECISION_MANAGER}"`,
};

/** The match conditions keep the decisions of unprotected applications from waiting for the bridge. */
export const DECISION_GUARDS: readonly AdmissionGuard[] = [
  {
    name: 'placementdecisions',
    apiVersion: OCM_APIS.placement,
    resources: ['placementdecisions', 'placementdecisions/status'],
    operations: ['UPDATE', 'DELETE'],
    matchConditions: [
      NOT_DROVER,
      {
        name: 'written-by-drover-or-ramen',
        // A decision that was adopted from Ramen has no token until the next move, but it has Ramen's label.
        expression: `${hasKey('annotations', PLACEMENT_ANNOTATIONS.token)} || ${hasKey('labels', RAMEN_LABELS.excludeFromBackup)}`,
      },
    ],
  },
  {
    name: 'placementrules',
    apiVersion: PLACEMENT_RULE.apiVersion,
    resources: ['placementrules/status'],
    operations: ['UPDATE'],
    matchConditions: [
      NOT_DROVER,
      { name: 'claimed', expression: hasKey('annotations', RAMEN_ANNOTATIONS.drpcName) },
    ],
  },
];
