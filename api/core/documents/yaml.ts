/** Parses YAML the way kubectl does, with limits that no real object reaches. */
import { isAlias, isCollection, isNode, isScalar, parseAllDocuments, visit } from 'yaml';
import type { Document, DocumentOptions, Node, ParseOptions, ScalarTag, SchemaOptions } from 'yaml';
import { errorMessage } from '../errors.js';
import { isObject } from '../json.js';

/** Maximum number of alias expansions per document. A few bytes of YAML can expand to gigabytes. */
export const MAX_YAML_ALIASES = 100;
/** Maximum nesting depth of a document after alias expansion. The deepest CRDs have about 60 levels. */
export const MAX_YAML_DEPTH = 100;
/** Maximum number of values in a document after alias expansion. */
const MAX_VALUES = 200_000;

const TOO_DEEP = `is nested more than ${MAX_YAML_DEPTH} levels deep; flatten it`;

export interface YamlProblem {
  offset: number;
  message: string;
}

/**
 * Finds what is unsafe to convert to values: a recursive alias, or nesting deeper than {@link MAX_YAML_DEPTH}. It runs
 * in time linear in the size of the document.
 */
export function findUnsafeNesting(document: Document): YamlProblem | undefined {
  const anchored = new Map<string, unknown>();
  let fault: YamlProblem | undefined;
  const offsetOf = (node: Node): number => node.range?.[0] ?? 0;
  visit(document, {
    Node(_key, node, path) {
      if (isAlias(node)) {
        const target = anchored.get(node.source);
        if (target === undefined || !path.some((parent) => parent === target)) return undefined;
        const message = `alias *${node.source} is inside its own anchor &${node.source} and would expand forever; replace it with the value`;
        fault = { offset: offsetOf(node), message };
        return visit.BREAK;
      }
      if (node.anchor !== undefined) anchored.set(node.anchor, node);
      if (!isCollection(node) || path.length < MAX_YAML_DEPTH) return undefined;
      if (path.filter(isNode).length < MAX_YAML_DEPTH) return undefined;
      fault = { offset: offsetOf(node), message: TOO_DEEP };
      return visit.BREAK;
    },
  });
  return fault;
}

/**
 * Checks whether alias expansion made a value too deep or too large.
 *
 * @param value the value of a document that passed {@link findUnsafeNesting}
 */
export function checkExpandedSize(value: unknown): string | undefined {
  let values = 0;
  let level: unknown[] = [value];
  for (let depth = 0; level.length > 0; depth += 1) {
    values += level.length;
    if (depth > MAX_YAML_DEPTH) return TOO_DEEP;
    if (values > MAX_VALUES) return `has more than ${MAX_VALUES} values; split it`;
    level = level.flatMap((item): unknown[] => {
      if (Array.isArray(item)) return item as unknown[];
      return isObject(item) ? Object.values(item) : [];
    });
  }
  return undefined;
}

/** Finds a duplicate key in a map, including keys that become equal after placeholder substitution. */
export function findDuplicateKey(document: Document): YamlProblem | undefined {
  let fault: YamlProblem | undefined;
  visit(document, {
    Map(_key, map) {
      const seen = new Set<string>();
      for (const { key } of map.items) {
        const name = isScalar(key) ? String(key.value) : String(key);
        if (seen.has(name)) {
          const offset = isScalar(key) ? (key.range?.[0] ?? 0) : 0;
          const message = `duplicate key "${name}"; the keys of a map must be unique, also after placeholders are substituted`;
          fault = { offset, message };
          return visit.BREAK;
        }
        seen.add(name);
      }
      return undefined;
    },
  });
  return fault;
}

/** The first document of a text, or a one-line parse error. */
export type YamlParseResult = { ok: true; value: unknown } | { ok: false; problem: string };

/** Parses YAML or JSON that has no placeholders. Never throws. */
export function readYaml(text: string): YamlParseResult {
  try {
    const documents = parseAllDocuments(text, KUBECTL_YAML);
    const [document] = Array.isArray(documents) ? documents : [];
    if (document === undefined) return { ok: true, value: null };
    const [broken] = document.errors;
    if (broken !== undefined) return { ok: false, problem: firstLine(broken.message) };
    const fault = findUnsafeNesting(document) ?? findDuplicateKey(document);
    if (fault !== undefined) return { ok: false, problem: fault.message };
    visit(document, {
      Scalar(_key, node) {
        if (typeof node.value === 'bigint') node.value = Number(node.value);
      },
    });
    const value = document.toJS({ maxAliasCount: MAX_YAML_ALIASES }) as unknown;
    const excess = checkExpandedSize(value);
    return excess === undefined ? { ok: true, value } : { ok: false, problem: excess };
  } catch (error) {
    if (error instanceof RangeError) return { ok: false, problem: TOO_DEEP };
    return { ok: false, problem: firstLine(errorMessage(error)) };
  }
}

const firstLine = (text: string): string => text.split('\n', 1)[0]?.slice(0, 300) ?? '';

/** Scalars that kubectl parses differently from YAML 1.2. */
const KUBECTL_TAGS: ScalarTag[] = [
  {
    tag: 'tag:yaml.org,2002:bool',
    default: true,
    test: /^(?:y|Y|yes|Yes|YES|on|On|ON)$/,
    resolve: () => true,
  },
  {
    tag: 'tag:yaml.org,2002:bool',
    default: true,
    test: /^(?:n|N|no|No|NO|off|Off|OFF)$/,
    resolve: () => false,
  },
  {
    tag: 'tag:yaml.org,2002:int',
    default: true,
    test: /^[-+]?(?:0[0-7_]+|0b[01_]+|0x[0-9a-fA-F_]+|[1-9][0-9]*_[0-9_]*)$/,
    resolve: (text) => integer(text),
  },
];

function integer(text: string): bigint {
  const digits = text.replaceAll('_', '').replace(/^[-+]/, '');
  const value = BigInt(/^0[0-7]+$/.test(digits) ? `0o${digits.slice(1)}` : digits);
  return text.startsWith('-') ? -value : value;
}

/** Options that make the YAML library parse like kubectl. The caller must check for duplicate keys. */
export const KUBECTL_YAML: ParseOptions & DocumentOptions & SchemaOptions = {
  version: '1.2',
  schema: 'core',
  merge: true,
  intAsBigInt: true,
  prettyErrors: false,
  // The library's check takes quadratic time and does not see substituted placeholders.
  uniqueKeys: false,
  logLevel: 'silent',
  customTags: (tags) => [...KUBECTL_TAGS, ...tags],
};
