/** Parses the rules in the contract pages and the threat model. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const CONTRACTS = 'docs/dev/contracts';
export const THREAT_MODEL_PAGE = 'docs/dev/threat-model.md';

export interface ContractRule {
  /** For example `S3.4`. IDs are never reused. */
  id: string;
  name: string;
  /** The headings above the rule, outermost first. */
  section: string;
  /** Other rules whose tests cover this rule. */
  coveredBy: readonly string[];
  /** Why the rule cannot be tested. If absent, the rule needs a test. */
  untestable?: string;
}

/** Reads all rules in page order. */
export function readRules(root: string): ContractRule[] {
  const read = (path: string): string => readFileSync(join(root, path), 'utf8');
  const readContract = (system: string): ContractRule[] =>
    readdirSync(join(root, CONTRACTS, system))
      .filter((name) => name.endsWith('.md'))
      .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
      .flatMap((name) => parseRules(read(join(CONTRACTS, system, name))));
  return [
    ...readContract('plans'),
    ...prefixSections('Operations', readContract('operations')),
    ...parseThreats(read(THREAT_MODEL_PAGE)),
    ...prefixSections('Task flows', readContract('task-flow')),
    ...prefixSections('Terraform', readContract('terraform')),
    ...prefixSections('Placement', readContract('placement')),
    ...prefixSections('Migration', readContract('hub-migration')),
  ];
}

const prefixSections = (system: string, rules: readonly ContractRule[]): ContractRule[] =>
  rules.map((rule) => ({ ...rule, section: `${system}: ${rule.section}` }));

/**
 * Parses rules of the form `- **S3.4 Name.** Text`. The text may end with the rules that cover this one (`→ S1.2,
 * S4.8`) or the reason that it has no test (`_Untestable: reason._`).
 */
export function parseRules(page: string): ContractRule[] {
  const rules: ContractRule[] = [];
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
      coveredBy: findRuleIds(text.split('→')[1] ?? ''),
      ...(untestable !== undefined && { untestable }),
    });
  }
  return rules;
}

/** Parses the table rows of the threat model: `| 5 | threat | mitigation | tests |`. */
export function parseThreats(page: string): ContractRule[] {
  return [...page.matchAll(/^\| (\d+) +\| ([^|]+?) +\|/gm)].map(([, number = '', name = '']) => ({
    id: `SEC${number}`,
    name,
    section: 'Security',
    coveredBy: [],
  }));
}

export const findRuleIds = (text: string): string[] =>
  text.match(/\b(?:[FMOSTP]\d+\.\d+|SEC\d+|[PED]\d+)\b/g) ?? [];

/** Returns the rule IDs that a test title contains in square brackets. */
export const findRuleIdsInTitle = (title: string): string[] =>
  [...title.matchAll(/\[([FMOSTP]\d+\.\d+|SEC\d+|[PED]\d+)\]/g)].map(([, id = '']) => id);
