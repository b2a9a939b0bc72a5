/** Finds the patterns of `spec.vcs.paths` that match no file (T24.3). They only warn, because others may match. */
import { formatFieldValue, warning } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';

const MISTAKES: readonly [RegExp, string][] = [
  [
    /(^!?|\/)\.\.(\/|$)/,
    'patterns are relative to the root of the repository, not to the workdir; remove ".."',
  ],
  [/(?<!\\)\{[^{}]*,[^{}]*\}/, 'braces have no special meaning; write one pattern for each alternative'],
  [/\\\w/, 'a backslash escapes the next character; separate directories with "/"'],
  [/^\^|\$$/, 'it is a glob, not a regular expression; use *, ** and ?'],
  [/^!?\s|\s$/, 'remove the space around it'],
];

export function pathPatternWarnings(paths: readonly string[] = []): Problem[] {
  if (paths.length > 0 && paths.every((pattern) => pattern.startsWith('!')))
    return [
      warning(
        'spec.vcs.paths',
        'NeverMatches',
        'only excludes files, so no commit starts a run; put "**" first',
      ),
    ];
  return paths.flatMap((pattern, index) => {
    const [, fix] = MISTAKES.find(([mistake]) => mistake.test(pattern)) ?? [];
    const message = `is ${formatFieldValue(pattern)}, which never matches: ${fix}`;
    return fix === undefined ? [] : warning(`spec.vcs.paths[${index}]`, 'NeverMatches', message);
  });
}
