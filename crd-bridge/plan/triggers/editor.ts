/** Records the user who last changed a trigger's spec. The trigger acts as that user (O8.1). */
import { ANNOTATIONS } from '../../../api/core/group.js';
import type { Sealer } from '../../../api/core/seal.js';
import type { Subject } from '../../core/admission/access.js';
import { readRequester, writeRequester } from '../../core/admission/requester.js';

/** A trigger as it is stored or reviewed. */
interface EditedTrigger {
  metadata: { name: string; namespace?: string; annotations?: Record<string, string> };
  spec?: unknown;
}

const sealedValue = ({ metadata, spec }: EditedTrigger, requester: string | undefined): object => ({
  namespace: metadata.namespace ?? '',
  name: metadata.name,
  spec: spec ?? null,
  requester: requester ?? null,
});

/** Returns the annotations that record a user as the editor of this spec. */
export function stampEditor(
  sealer: Pick<Sealer, 'seal'>,
  trigger: EditedTrigger,
  editor: Subject,
): Record<string, string> {
  const requester = writeRequester(editor);
  return {
    [ANNOTATIONS.requester]: requester,
    [ANNOTATIONS.admission]: sealer.seal('trigger', sealedValue(trigger, requester)),
  };
}

/** Returns the recorded editor, or the reason why the record cannot be trusted. */
export async function verifyEditor(
  sealer: Pick<Sealer, 'verify'>,
  trigger: EditedTrigger,
): Promise<{ editor: Subject } | { problem: string }> {
  const { [ANNOTATIONS.requester]: requester, [ANNOTATIONS.admission]: seal } =
    trigger.metadata.annotations ?? {};
  const editor = readRequester(requester);
  if (editor === undefined || seal === undefined) return { problem: 'it has no admission stamp' };
  const checked = await sealer.verify('trigger', sealedValue(trigger, requester), seal);
  switch (checked.kind) {
    case 'sealed':
      return { editor };
    case 'unknownKey':
      return {
        problem: `its admission stamp was sealed with key "${checked.keyId}", which is not in the keyring`,
      };
    case 'wrong':
      return { problem: 'its admission stamp belongs to another spec, object or installation' };
  }
}
