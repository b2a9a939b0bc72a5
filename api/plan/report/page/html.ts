/** A template tag that escapes every value, so that no text can become markup. */
import { cutText } from '../../../core/text.js';

/** Markup that the tag has produced. */
export class Html {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export type Content = Html | string | number | false | undefined | readonly Content[];

/** Attribute values must be in double quotes. `false` and `undefined` render as nothing. */
export function markup(parts: TemplateStringsArray, ...values: Content[]): Html {
  // Indentation would be a fifth of a large report.
  const compact = (part: string): string => part.replace(/\s*\n\s*/g, '\n');
  return new Html(parts.map((part, index) => compact(part) + render(values[index])).join(''));
}

function render(content: Content): string {
  if (content === undefined || content === false) return '';
  if (content instanceof Html) return content.text;
  return typeof content === 'object' ? content.map(render).join('') : escapeText(String(content));
}

const ENTITIES: Record<string, string> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };
/** Includes the characters that reverse the direction of text, which could disguise a name. */
const SPECIAL = /[&<>"\u202a-\u202e\u2066-\u2069]|[^\P{Cc}\n\t]/gu;

/** Control characters are spelled out, such as `\u001b`, so the file is also safe to print in a terminal. */
const escapeText = (text: string): string =>
  text.replace(SPECIAL, (one) => ENTITIES[one] ?? `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Shortens text for a place with little room. The page repeats it elsewhere, or `report.json` has it. */
export const shorten = (text: string, characters: number): string => cutText(text, characters, '…');

/** Shortens text that the page shows nowhere else, and notes where the rest is. */
export function excerpt(text: string, characters: number): Html {
  const head = cutText(text, characters);
  return head === text ? markup`${text}` : markup`${head}… <i>(continued in report.json)</i>`;
}
