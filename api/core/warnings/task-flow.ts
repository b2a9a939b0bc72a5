import type { WarningEntries } from './entry.js';

export const TASK_FLOW_WARNINGS = {
  EditIgnored: [
    'Harmless',
    'An edit changes a field that counts only at creation.',
    'The object keeps its value, and a condition names the field. For a credential, it is also not Ready.',
  ],
  WarningsNotChecked: [
    'Harmless',
    'The `warn` function of an operator failed or took too long.',
    'The request is admitted, as it would be with warnings.',
  ],
  DeletionNotChecked: [
    'Harmless',
    'The `validateDelete` function of an operator failed or took too long.',
    'The worker repeats the check before the deletion flow starts.',
  ],
  RescueDeletes: [
    'Requested',
    'A user deletes an object with a rescue.',
    'Its deletion flow is skipped, and Kubernetes deletes the objects that it owns, including volumes.',
  ],
  RestoredCopy: [
    'Harmless',
    'An object is a copy of another one, as after a restore.',
    'Its copied status is cleared, and it starts as a new object.',
  ],
  StatusEdited: [
    'Harmless',
    'Another client edited the status.',
    'Drover restores it, and the flow is not affected.',
  ],
  StatusRefused: [
    'Harmless',
    'The API server rejects a status field that the operator reports.',
    'The flow goes on, and the status lacks the fields of the operator.',
  ],
  Unsettled: [
    'WrongResult',
    'Drover could not confirm in time that the work of an interrupted task has ended.',
    'The next flow starts while that work may still run.',
  ],
} satisfies WarningEntries;
