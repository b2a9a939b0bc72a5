/**
 * The test oracle, which is independent of Drover. Each resource records the start and end of its creation outside the
 * engine, along with the plan that requested it.
 */
import { readFile } from 'node:fs/promises';

/** A resource creation that has started. */
export interface Creation {
  /** The engine's plan timestamp. A workspace never creates two plans in the same second. */
  plan: string;
  revision: string;
  key: string;
  isDone: boolean;
}

/** Keys of the resources of every workspace. */
export const KEYS = ['a', 'b b/c', 'd'] as const;

/** A configuration whose resources are all recreated when the revision changes. */
export const CONFIGURATION = `
variable "revision" { type = string }
resource "terraform_data" "thing" {
  for_each         = toset(${JSON.stringify(KEYS)})
  triggers_replace = [var.revision]
  input            = each.key
  provisioner "local-exec" {
    command = "printf 'begin\\\\t%s\\\\t%s\\\\t%s\\\\n' \\"$PLAN\\" \\"$REVISION\\" \\"$KEY\\" >> \\"$LEDGER\\"; sleep $SECONDS_TAKEN; printf 'end\\\\t%s\\\\t%s\\\\t%s\\\\n' \\"$PLAN\\" \\"$REVISION\\" \\"$KEY\\" >> \\"$LEDGER\\""
    environment = {
      PLAN     = plantimestamp()
      REVISION = var.revision
      KEY      = each.key
      # The last one is slow, so that there is a moment at which half is applied.
      SECONDS_TAKEN = each.key == "d" ? 4 : 0.4
    }
  }
}
output "revision" { value = var.revision }
`;

export async function readLedger(file: string): Promise<{ creations: Creation[]; twice: string[] }> {
  const text = await readFile(file, 'utf8').catch(() => '');
  const creations = new Map<string, Creation>();
  const twice: string[] = [];
  for (const line of text.split('\n')) {
    const [what = '', plan = '', revision = '', key = ''] = line.split('\t');
    const name = [plan, revision, key].join(' ');
    const known = creations.get(name);
    if (what === 'begin' && known !== undefined) twice.push(name);
    if (what === 'begin' && known === undefined) creations.set(name, { plan, revision, key, isDone: false });
    if (what === 'end' && known !== undefined) known.isDone = true;
  }
  return { creations: [...creations.values()], twice };
}
