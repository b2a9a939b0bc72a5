/** Parses the rules in the contract pages and the threat model. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const CONTRACTS = 'docs/dev/contracts';
export const THREAT_MODEL_PAGE = 'docs/dev/threat-model.md';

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
  const readContract = (system: string): Rule[] =>
    readdirSync(join(root, CONTRACTS, system))
      .filter((name) => name.endsWith('.md'))
      .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
      .flatMap((name) => rulesOf(read(join(CONTRACTS, system, name))));
  return [
    ...readContract('plans'),
    ...threatsOf(read(THREAT_MODEL_PAGE)),
    ...under('Task flows', readContract('task-flow')),
    ...under('Terraform', readContract('terraform')),
    ...under('Placement', readContract('placement')),
    ...under('Migration', readContract('hub-migration')),
  ];
}

const under = (system: string, rules: readonly Rule[]): Rule[] =>
  rules.map((rule) => ({ ...rule, section: `${system}: ${rule.section}` }));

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
