/**
 * Makes the type check fail if a channel starts to accept a warning that has no entry in the catalog. Nothing runs this
 * file. It is not a test, because tests are not type-checked.
 */
import type { PreflightFinding } from '../activities/core/finding.js';
import type { AttemptResult } from '../activities/plan/attempt/handler.js';
import type { Problem } from '../api/core/problem.js';
import type { WarningCode } from '../api/core/warning.js';
import type { ConfirmationPrompt } from '../client/cli/core/confirm.js';
import type { Warning as OceanBaseWarning } from '../components/task-flow/oceanbase/warnings.js';
import type { ReviewResponse } from '../crd-bridge/core/admission/review.js';
import type { EventNote } from '../crd-bridge/core/status/events.js';
import type { MigrationWarning } from '../workflows/migration/contract.js';

type Accepts<Channel, Value extends Channel> = Value;
type Text = { path: string; reason: string; message: string };

export type RejectedWarnings = [
  // @ts-expect-error -- a code without an entry
  Accepts<WarningCode, 'NotInTheCatalog'>,
  // @ts-expect-error -- validation
  Accepts<Problem, Text & { severity: 'warning' }>,
  // @ts-expect-error -- admission
  Accepts<ReviewResponse['warnings'], string[]>,
  // @ts-expect-error -- preflight and readiness
  Accepts<PreflightFinding, Text & { level: 'warning' }>,
  // @ts-expect-error -- the status of an action
  Accepts<AttemptResult, { kind: 'succeeded'; isUnproven: true }>,
  // @ts-expect-error -- its reason
  Accepts<AttemptResult, { kind: 'succeeded'; reason: 'NotInTheCatalog' }>,
  // @ts-expect-error -- Events
  Accepts<EventNote['type'], 'Warning'>,
  // @ts-expect-error -- confirmation prompts
  Accepts<ConfirmationPrompt['warnings'], string[]>,
  // @ts-expect-error -- the status of a migration
  Accepts<MigrationWarning, Text>,
  // @ts-expect-error -- the admission of OceanBase's kinds
  Accepts<OceanBaseWarning, Text>,
];
