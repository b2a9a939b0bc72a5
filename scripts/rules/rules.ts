/** Parses the rules in the contract pages and the threat model. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Where the rules are written, relative to the repository. */
export const RULE_PAGES = {
  semantics: 'docs/dev/contracts/plans.md',
  security: 'docs/operate/security.md',
  taskFlow: 'docs/dev/contracts/task-flow.md',
  terraform: 'docs/dev/contracts/terraform.md',
  placement: 'docs/dev/contracts/placement.md',
  migration: 'docs/dev/contracts/hub-migration.md',
} as const;

export interface Rule {
  /** For example `S3.4`. IDs are never reused. */
  id: string;
  name: string;
  /** The headings above the rule, outermost first. */
  section: string;
  /** Other rules whose tests cover this rule. */
  keptBy: readonly string[];
  /** Why the rule cannot be tested. If absent, the rule needs a test. */
  untestable?: string;
}

/** Reads all rules in page order. */
export function readRules(root: string): Rule[] {
  const read = (path: string): string => readFileSync(join(root, path), 'utf8');
  return [
    ...rulesOf(read(RULE_PAGES.semantics)),
    ...threatsOf(read(RULE_PAGES.security)),
    ...under('Task flows', rulesOf(read(RULE_PAGES.taskFlow))),
    ...under('Terraform', rulesOf(read(RULE_PAGES.terraform))),
    ...under('Placement', rulesOf(read(RULE_PAGES.placement))),
    ...under('Migration', rulesOf(read(RULE_PAGES.migration))),
  ];
}

const under = (system: string, rules: readonly Rule[]): Rule[] =>
  rules.map((rule) => ({ ...rule, section: `${system}: ${rule.section}` }));

/** Ids that pages say are not built yet: code may name what it waits for. */
export function comingRules(root: string): string[] {
  return [RULE_PAGES.terraform, RULE_PAGES.placement].flatMap((path) => {
    const page = readFileSync(join(root, path), 'utf8');
    return idsIn(/^Not built yet[^]*?$(?=\n\n)/m.exec(page)?.[0] ?? '');
  });
}

/**
 * Parses rules of the form `- **S3.4 Name.** Text`. The text may end with the rules that cover this one (`→ S1.2,
 * S4.8`) or the reason that it has no test (`_Untestable: reason._`).
 */
export function rulesOf(page: string): Rule[] {
  const rules: Rule[] = [];
  const headings: string[] = [];
  for (const block of page.split(/\n(?=#|- |\n)/)) {
    const heading = /^(##+) (.+)$/m.exec(block);
    if (heading !== null) {
      const depth = (heading[1]?.length ?? 2) - 2;
      headings.splice(depth, headings.length, heading[2] ?? '');
    }
    const rule = /^- \*\*([A-Z]+\d[\d.]*) (.+?)\.?\*\*\s([^]*)$/.exec(block);
    if (rule === null) continue;
    const [, id = '', name = '', text = ''] = rule;
    const untestable = /_Untestable: ([^_]+?)\.?_/.exec(text)?.[1];
    rules.push({
      id,
      name,
      section: headings.join(': '),
      keptBy: idsIn(text.split('→')[1] ?? ''),
      ...(untestable !== undefined && { untestable }),
    });
  }
  return rules;
}

/** Parses the table rows of the threat model: `| 5 | threat | mitigation | tests |`. */
export function threatsOf(page: string): Rule[] {
  return [...page.matchAll(/^\| (\d+) +\| ([^|]+?) +\|/gm)].map(([, number = '', name = '']) => ({
    id: `SEC${number}`,
    name,
    section: 'Security',
    keptBy: [],
  }));
}

export const idsIn = (text: string): string[] => text.match(/\b(?:[FMSTP]\d+\.\d+|SEC\d+|[PED]\d+)\b/g) ?? [];

/** Returns the rule IDs that a test title contains in square brackets. */
export const idsOfTitle = (title: string): string[] =>
  [...title.matchAll(/\[([FMSTP]\d+\.\d+|SEC\d+|[PED]\d+)\]/g)].map(([, id = '']) => id);
