import type { WarningEntries } from './entry.js';

export const COMMON_WARNINGS = {
  UnknownField: [
    'Harmless',
    'A manifest has a field that its kind does not define.',
    'kubectl rejects the manifest. A client that turns field validation off drops the field.',
  ],
  NotAuthorized: [
    'Requested',
    'With `--authorization=Warn`, a user lacks a permission that `Enforce` would require.',
    'The request is executed, as that setting asks.',
  ],
  UninstallWithRuns: [
    'Requested',
    '`drover uninstall` finds executions that have not finished.',
    'The command removes nothing, unless `--cancel-runs` or `--abandon-runs` says what happens to them.',
  ],
  ProtectionKept: [
    'Harmless',
    'An update, such as `kubectl replace`, drops the annotation that protects an object from deletion, or a cluster from the plans of another site.',
    'The webhook puts the annotation back.',
  ],
} satisfies WarningEntries;
