import type { AccessRole, KindDescriptor } from '../../api/core/kind-descriptor.js';

/** The files in `deploy/rbac` that contain generated rules. The rest of each file is hand-written. */
export const RBAC_FILES = ['bridge', 'users', 'worker'].map((name) => `deploy/rbac/${name}.yaml`);

const BLOCK = /^( *)# kinds of (\w+), by `npm run generate`\n[^]*?^\1# end of kinds\n/gm;
const WIDTH = 118;

/**
 * Regenerates the RBAC rules for Drover's kinds in a file. Each generated block is enclosed by two marker comments, the
 * first of which names a role.
 *
 * @throws Error if no kind grants access to a block's role
 */
export function withKindRules(text: string, kinds: readonly KindDescriptor[]): string {
  return text.replaceAll(BLOCK, (_, indent: string, role: string) => {
    const rules = collectRules(role as AccessRole, kinds);
    if (rules.length === 0) throw new Error(`no kind defines permissions for role "${role}"`);
    const lines = rules.flatMap(({ why, group, resources, verbs }) => [
      ...(why === undefined ? [] : wrapComment(why, WIDTH - indent.length)),
      `- apiGroups: [${group}]`,
      ...formatList('resources', resources, WIDTH - indent.length),
      `  verbs: [${verbs.join(', ')}]`,
    ]);
    const block = [`# kinds of ${role}, by \`npm run generate\``, ...lines, '# end of kinds'];
    return block.map((line) => `${indent}${line}\n`).join('');
  });
}

/** Formats a YAML list on one line, or with one entry per line if it is too long. */
function formatList(name: string, entries: readonly string[], width: number): string[] {
  const line = `  ${name}: [${entries.join(', ')}]`;
  return line.length <= width ? [line] : [`  ${name}:`, ...entries.map((entry) => `    - ${entry}`)];
}

interface Rule {
  why?: string;
  group: string;
  resources: string[];
  verbs: readonly string[];
}

/** Lists a role's rules, merging those that differ only in the resource. */
function collectRules(role: AccessRole, kinds: readonly KindDescriptor[]): Rule[] {
  const rules = new Map<string, Rule>();
  for (const { group, plural, access } of kinds) {
    for (const { role: grantee, verbs, part, why } of access) {
      if (grantee !== role) continue;
      const resource = part === undefined ? plural : `${plural}/${part}`;
      const key = [group, part, why, ...verbs].join(' ');
      const known = rules.get(key);
      if (known === undefined)
        rules.set(key, { group, resources: [resource], verbs, ...(why !== undefined && { why }) });
      else known.resources.push(resource);
    }
  }
  return [...rules.values()];
}

function wrapComment(text: string, width: number): string[] {
  const lines: string[] = [];
  let line = '#';
  for (const word of text.split(' ')) {
    if (line.length + 1 + word.length > width) {
      lines.push(line);
      line = '#';
    }
    line += ` ${word}`;
  }
  return [...lines, line];
}
