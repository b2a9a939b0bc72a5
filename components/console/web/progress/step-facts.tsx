import type { ReactNode } from 'react';
import type { ViewStep } from '../../../../api/core/view/model.js';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { Facts } from '../ui/layout.js';
import { ObjectLink } from '../ui/text.js';

/** The facts, links and listings of a step. */
export function StepFacts({
  step: { facts = [], links = [], listings = [] },
  isFolded = false,
}: {
  step: ViewStep;
  isFolded?: boolean;
}): ReactNode {
  const t = useText();
  const { address } = useObject();
  return (
    <>
      {facts.length + links.length > 0 && (
        <Facts
          isList
          facts={[
            ...facts.map(({ label, value }) => [t.term(label), value] as const),
            ...links.map(
              (link) => [t.term(link.label), <ObjectLink key="link" link={link} from={address} />] as const,
            ),
          ]}
        />
      )}
      {listings.map(({ label, value }) => (
        <details key={label} open={!isFolded}>
          <summary>{t.term(label)}</summary>
          <pre className="command">{value}</pre>
        </details>
      ))}
    </>
  );
}
