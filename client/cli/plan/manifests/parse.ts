import { type Document, isScalar, LineCounter, parseAllDocuments, visit } from 'yaml';
import { isObject } from '../../../../api/core/json.js';
import {
  checkExpandedSize,
  findUnsafeNesting,
  KUBECTL_YAML,
  MAX_YAML_ALIASES,
} from '../../../../api/core/documents/yaml.js';
import { positionOf } from '../../../../api/plan/template/placeholders.js';
import { splitJsonStream } from './json-stream.js';
import { locateField, type FilePosition, type OffsetToPosition, splitFieldPath } from './locate.js';
import type { SourceFault, SourceText } from './sources.js';

/** An object parsed from a file. */
export interface ManifestObject {
  file: string;
  /** The YAML document that contains it. */
  document: Document;
  /** Its field path in the document: empty, or `items[3]` in a List. */
  base: string;
  value: Record<string, unknown>;
  /** Returns the position of a field. The message may refer to a line within the field's value. */
  locate(path: string, message?: string): FilePosition;
}

export interface ParsedFile {
  file: string;
  documents: Document[];
  objects: ManifestObject[];
  faults: SourceFault[];
}

const MAX_FAULTS = 20;
/** Matches Helm template syntax, but not plan placeholders. */
const CHART_TEMPLATE =
  /\{\{(?:-|\s*(?:\.(?:Values|Release|Chart|Capabilities|Files|Template)\b|(?:include|template|define|block|if|else|range|with|end|toYaml|fail|required|tpl|lookup)\b|\$|\/\*))/;
const RENDER_FIRST =
  'is a Helm chart template, not YAML; render it first: helm template CHART | drover validate -';
/** Deeper than any real object. The YAML library uses stack space for each level. */
const MAX_DEPTH = 500;

/**
 * Parses a file as kubectl does: one or more YAML or JSON documents, with Lists expanded. A document that cannot be
 * parsed is reported with its line and column, and the other documents are still parsed.
 */
export function parseManifests({ file, text: source }: SourceText): ParsedFile {
  // Joining files with `---` leaves their byte order marks at the start of later documents.
  const text = source.replace(/^(---.*\r?\n)\ufeff/gm, '$1');
  const lines = new LineCounter();
  for (const { index } of text.matchAll(/^|(?<=\n)/g)) lines.addNewLine(index);
  const positionAfter =
    (start: number): OffsetToPosition =>
    (offset) => {
      const { line, col } = lines.linePos(start + offset);
      return { line: Math.max(1, line), column: Math.max(1, col) };
    };
  const parsed: ParsedFile = { file, documents: [], objects: [], faults: [] };
  const fault = (at: FilePosition, message: string): void => {
    if (parsed.faults.length < MAX_FAULTS) parsed.faults.push({ file, ...at, message });
  };
  const unsafe = findUnsafeInput(text);
  if (unsafe !== undefined) {
    fault(positionOf(text, unsafe.offset), unsafe.message);
    return parsed;
  }
  // A plan can contain such text in a value, so the file counts as a template only if a line with `{{` fails to parse.
  const chart = CHART_TEMPLATE.exec(text);
  const textLines = chart === null ? [] : text.split('\n');
  const asChart = (): ParsedFile =>
    chart === null || !parsed.faults.some(({ line }) => textLines[line - 1]?.includes('{{'))
      ? parsed
      : {
          ...parsed,
          documents: [],
          objects: [],
          faults: [{ file, ...positionOf(text, chart.index), message: RENDER_FIRST }],
        };
  let documents: ReturnType<typeof parseDocuments>;
  try {
    documents = parseDocuments(text);
  } catch (error) {
    fault({ line: 1, column: 1 }, describeParseError(error));
    return asChart();
  }
  for (const { document, offset: start } of documents) {
    const positionOf = positionAfter(start);
    const problems = [...document.errors, ...document.warnings];
    for (const { pos, message } of problems) fault(positionOf(pos[0]), formatYamlMessage(message));
    if (problems.length > 0) continue;
    const value = readDocument(document, (offset, message) => fault(positionOf(offset), message));
    parsed.documents.push(document);
    if (value === undefined || value === null) continue;
    if (!isObject(value)) {
      fault(
        positionOf(document.contents?.range?.[0] ?? 0),
        'is not an object; it needs apiVersion, kind and metadata',
      );
      continue;
    }
    const isList =
      typeof value.kind === 'string' && value.kind.endsWith('List') && Array.isArray(value.items);
    const entries: [string, unknown][] = isList
      ? (value.items as unknown[]).map((item, index) => [`items[${index}]`, item])
      : [['', value]];
    for (const [base, object] of entries) {
      const at = (path: string, message?: string): FilePosition =>
        locateField(document, splitFieldPath(base === '' ? path : `${base}.${path}`), positionOf, message);
      if (isObject(object)) parsed.objects.push({ file, document, base, value: object, locate: at });
      else fault(at(''), 'is not an object; every item of a List must be an object');
    }
  }
  return asChart();
}

/** Positions within a document are relative to its `offset`. */
function parseDocuments(text: string): { document: Document; offset: number }[] {
  const parts = splitJsonStream(text);
  return parts.flatMap(({ text: part, offset }) =>
    [...parseAllDocuments(part, KUBECTL_YAML)].map((document) => {
      // `import --write` writes the documents back as YAML, which needs separators.
      if (parts.length > 1) document.directives.docStart = true;
      return { document, offset };
    }),
  );
}

/** Returns the content of a document, or undefined if it is invalid. */
function readDocument(document: Document, fault: (offset: number, message: string) => void): unknown {
  let broken = false;
  let aliases = 0;
  const reject = (node: unknown, message: string): void => {
    broken = true;
    fault((node as { range?: readonly number[] }).range?.[0] ?? 0, message);
  };
  try {
    const unbounded = findUnsafeNesting(document);
    if (unbounded !== undefined) {
      fault(unbounded.offset, unbounded.message);
      return undefined;
    }
    visit(document, {
      Map(_key, map) {
        const seen = new Set<string>();
        for (const { key } of map.items) {
          if (!isScalar(key)) {
            reject(key ?? map, 'a key must be a plain string');
            continue;
          }
          // A symbol is the merge key.
          if (typeof key.value === 'symbol') continue;
          const name = String(key.value);
          if (seen.has(name)) {
            reject(key, `duplicate key ${JSON.stringify(truncate(name))}; remove one`);
          }
          seen.add(name);
        }
      },
      Scalar(_key, node) {
        if (typeof node.value !== 'bigint' && typeof node.value !== 'number') return;
        const number = Number(node.value);
        const exact = typeof node.value === 'bigint' ? Number.isSafeInteger(number) : Number.isFinite(number);
        if (exact) node.value = number;
        else
          reject(
            node,
            `${truncate(node.source ?? 'the number')} cannot be represented exactly as a number; put it in quotes`,
          );
      },
      Alias(_key, node) {
        // Aliases are counted before they are resolved, because resolving each one is expensive.
        aliases += 1;
        if (aliases === MAX_YAML_ALIASES + 1) {
          reject(node, `has more than ${MAX_YAML_ALIASES} aliases; replace them with their values`);
        }
      },
    });
    if (broken) return undefined;
    const value = document.toJS({ maxAliasCount: MAX_YAML_ALIASES }) as unknown;
    const excess = checkExpandedSize(value);
    if (excess !== undefined) reject(document.contents ?? {}, excess);
    return broken ? undefined : value;
  } catch (error) {
    fault(document.contents?.range?.[0] ?? 0, describeParseError(error));
    return undefined;
  }
}

/** Finds input that is unsafe to parse: control characters and excessive nesting. Runs in linear time. */
function findUnsafeInput(text: string): { offset: number; message: string } | undefined {
  // oxlint-disable-next-line no-control-regex -- control characters are what is looked for
  const control = /[\x00-\x08\x0b\x0c\x0e-\x1f\x7f]/.exec(text);
  if (control !== null) {
    const code = control[0].charCodeAt(0).toString(16).padStart(2, '0');
    return {
      offset: control.index,
      message: `contains the control character \\x${code}, which YAML does not allow; remove it, or escape it in a double-quoted string`,
    };
  }
  // A quoted string can contain brackets, but is unlikely to contain hundreds of unclosed ones.
  let depth = 0;
  for (let at = 0; at < text.length; at += 1) {
    const char = text.charCodeAt(at);
    if (char === 0x5b || char === 0x7b) depth += 1;
    else if ((char === 0x5d || char === 0x7d) && depth > 0) depth -= 1;
    if (depth > MAX_DEPTH) {
      return { offset: at, message: `is nested more than ${MAX_DEPTH} levels deep; flatten it` };
    }
  }
  const indent = /^(?:[ \t]*(?:[-?][ \t]+)){500}/m.exec(text);
  if (indent !== null) {
    return { offset: indent.index, message: `is nested more than ${MAX_DEPTH} levels deep; flatten it` };
  }
  return undefined;
}

const INVISIBLE_CAUSES = [
  [
    /(?<=^[ \t-]*|:)[\u00a0\u2007\u202f]/m,
    'has a no-break space, which YAML does not treat as a space; replace each with an ordinary space',
  ],
  [/\r(?!\n)/, 'has bare CR line ends; convert them to LF'],
] as const;

/** Finds characters that an editor hides, and whose errors seem to be about something else. */
export const findInvisibleCauses = ({ file, text }: SourceText): SourceFault[] =>
  INVISIBLE_CAUSES.flatMap(([pattern, message]) => {
    const found = pattern.exec(text);
    return found === null ? [] : [{ file, ...positionOf(text, found.index), message }];
  });

function describeParseError(error: unknown): string {
  if (error instanceof RangeError) return 'is nested too deeply; flatten it';
  if (error instanceof ReferenceError && error.message.startsWith('Excessive')) {
    return `${firstLine(error.message)}: the aliases expand to too much data; replace them with their values`;
  }
  if (error instanceof Error) return formatYamlMessage(error.message);
  return String(error);
}

const formatYamlMessage = (message: string): string =>
  message.startsWith('Maximum call stack') ? 'is nested too deeply; flatten it' : firstLine(message);
const firstLine = (text: string): string => truncate(text.split('\n', 1)[0] ?? '', 300);
const truncate = (text: string, max = 80): string => (text.length > max ? `${text.slice(0, max)}…` : text);
