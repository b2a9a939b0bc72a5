import { formatFieldValue } from '../../core/schemas/fields.js';
import type { LabelSelector } from '../schema/actions/label-selector.js';
import { RenderError, renderString } from './render.js';
import type { RenderScope } from './render.js';

const NAME = '[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?';
const LABEL_KEY = new RegExp(`^(?:[a-z0-9][a-z0-9.-]{0,252}/)?${NAME}$`);
const LABEL_VALUE = new RegExp(`^(?:${NAME})?$`);
const NAME_RULE = 'at most 63 letters, digits, "-", "_" and ".", with a letter or digit at both ends';

/**
 * Renders a selector in the syntax of `kubectl --selector`. Keys and values are validated, so a placeholder cannot add
 * a requirement.
 *
 * @param isUnknown recognizes a sample value, which cannot be validated yet
 * @throws RenderError with reason `InvalidSelector` or a placeholder's reason
 */
export function renderSelector(
  { matchLabels = {}, matchExpressions = [] }: LabelSelector,
  scope: RenderScope,
  isUnknown: (text: string) => boolean = () => false,
): string {
  const render = (template: string, what: 'key' | 'value'): string => {
    const text = renderString(template, scope);
    if (isUnknown(text) || (what === 'key' ? LABEL_KEY : LABEL_VALUE).test(text)) return text;
    const prefix = what === 'key' ? 'an optional domain and "/", and then ' : '';
    return reject(`label ${what} ${formatFieldValue(text)} is not valid; it must have ${prefix}${NAME_RULE}`);
  };
  const requirements = [
    ...Object.entries(matchLabels).map(([key, value]) => `${render(key, 'key')}=${render(value, 'value')}`),
    ...matchExpressions.map(({ key, operator, values = [] }) => {
      const label = render(key, 'key');
      if (operator === 'Exists' || operator === 'DoesNotExist') {
        if (values.length > 0)
          reject(`operator ${operator} on label "${label}" takes no values; remove them`);
        return operator === 'Exists' ? label : `!${label}`;
      }
      if (values.length === 0) reject(`operator ${operator} on label "${label}" needs at least one value`);
      return `${label} ${operator.toLowerCase()} (${values.map((value) => render(value, 'value')).join(',')})`;
    }),
  ];
  if (requirements.length === 0)
    reject('the selector is empty and would match every object; set matchLabels or matchExpressions');
  return requirements.join(',');
}

function reject(message: string): never {
  throw new RenderError('InvalidSelector', message);
}
