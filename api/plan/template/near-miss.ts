/** Tells a misspelled placeholder from the template of another tool (S17.5), and defines the escape (S17.6). */
import { editDistance } from '../../core/similar-names.js';

/** Directly after `{{` or `$(`, it makes them literal text, and is itself removed. */
export const ESCAPE = 'raw!';

export const removeEscapes = (text: string): string =>
  text.replaceAll(`{{${ESCAPE}`, '{{').replaceAll(`$(${ESCAPE}`, '$(');

// The bounds keep a scan linear in the length of its text.
const REFERENCE = String.raw`(?<dot>\.?)(?<root>[A-Za-z_]{1,20})(?<path>(?:\.[\w-]{1,253}){0,10})`;
const BRACES = new RegExp(
  String.raw`\{\{[ \t]{0,20}${REFERENCE}[ \t]{0,20}(?<filter>\|[ \t]{0,20}(?:default[ \t]|toJson)[^{}\n]{0,200})?\}\}`,
  'y',
);
const PARENTHESES = new RegExp(String.raw`\$\([ \t]{0,20}${REFERENCE}[ \t]{0,20}\)`, 'y');
const MALFORMED_PARAMETER = /\$\(params\.(?<name>[\w-]{0,253})[^)\n]{0,40}\)?/y;

/** Tekton indexes its parameters, which Drover never does. */
const TEKTON_ARRAY = /\[(?:\*|\d+)\]\)$/;
const ARGO_OUTPUT = /^\.(?:parameters\.|artifacts\.|result$)/;

/** Returns the placeholder that the text at an opener most likely stands for. The text there is no valid placeholder. */
export function findIntendedPlaceholder(
  text: string,
  start: number,
): { written: string; intended: string } | undefined {
  const isBraces = text[start] === '{';
  // GitHub Actions, Backstage and others write `${{ }}`.
  if (isBraces && text[start - 1] === '$') return undefined;
  const match = matchAt(isBraces ? BRACES : PARENTHESES, text, start);
  const { dot = '', root = '', path = '', filter = '' } = match?.groups ?? {};
  const name = path === '' ? findBuiltIn(root) : findRoot(root, path, dot === '.' || !isBraces);
  if (match !== null && name !== undefined) {
    const [written] = match;
    const intended = isBraces ? `{{ .${name}${path} ${filter && `${filter.trim()} `}}}` : `$(${name}${path})`;
    // With the right name, a wrong path is not a matter of spelling.
    const isSpelling = name !== root || (isBraces ? dot === '' : written !== intended);
    if (isSpelling) return { written, intended };
  }
  const malformed = isBraces ? null : matchAt(MALFORMED_PARAMETER, text, start);
  if (malformed === null || TEKTON_ARRAY.test(malformed[0])) return undefined;
  return { written: malformed[0], intended: `$(params.${malformed.groups?.name || 'NAME'})` };
}

/** `mode` and `operation` are too common in other templates, and so is `$(PLAN_NAME)` for an environment variable. */
const findBuiltIn = (root: string): string | undefined =>
  ['planName', 'executionName'].find(
    (name) => root !== root.toUpperCase() && name.toLowerCase() === root.toLowerCase(),
  );

/** @param hasOurForm only the root differs from a placeholder */
function findRoot(root: string, path: string, hasOurForm: boolean): string | undefined {
  const isNear = (name: string): boolean => editDistance(root.toLowerCase(), name) <= 1;
  if (isNear('params') || (hasOurForm && /^parameters?$/.test(root))) return 'params';
  // An output has an action and a field.
  return isNear('outputs') && path.lastIndexOf('.') > 0 && !ARGO_OUTPUT.test(path) ? 'outputs' : undefined;
}

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}
