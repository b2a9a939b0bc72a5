import { useState, type ReactNode } from 'react';
import { useText } from '../i18n/language.js';

const FIRST_NAMES = 12;

/** The names of applications on one line. A long list begins with its first few. */
export function Names({
  applications,
}: {
  applications: readonly { namespace: string; name: string }[];
}): ReactNode {
  const t = useText();
  const [isWhole, setWhole] = useState(false);
  const shown = isWhole ? applications : applications.slice(0, FIRST_NAMES);
  return (
    <p>
      {shown.map(({ namespace, name }, index) => (
        <span key={index}>
          {index > 0 && ', '}
          <span className="muted">{namespace}/</span>
          <b>{name}</b>
        </span>
      ))}{' '}
      {applications.length > FIRST_NAMES && (
        <button type="button" className="link" onClick={() => setWhole(!isWhole)}>
          {isWhole ? t.showLess : t.more(applications.length - FIRST_NAMES)}
        </button>
      )}
    </p>
  );
}
