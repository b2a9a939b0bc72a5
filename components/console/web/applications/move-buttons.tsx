/** The requests for the open application. They are those of a group of one (O10.20). */
import { useState, type ReactNode } from 'react';
import { isRecent } from '../../../../api/plan/application/sites.js';
import { CREATE_RUNS, findMissingPermissions } from '../../permissions.js';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { useNow } from '../state/clock.js';
import { GroupDialog, type GroupSubject } from './group-dialog.js';
import { useApplications } from './use-applications.js';

export function MoveButtons(): ReactNode {
  const t = useText();
  const {
    address: { namespace, name },
    access,
    isLive,
  } = useObject();
  const own = useApplications(namespace).all.find((one) => one.name === name);
  const now = useNow(60_000);
  const [subject, setSubject] = useState<GroupSubject>();
  if (own === undefined) return undefined;
  const isAllowed = access !== undefined && findMissingPermissions(access, CREATE_RUNS).length === 0;
  const common = {
    type: 'button',
    title: access === undefined || isAllowed ? undefined : t.missing('create', 'drplanexecutions'),
  } as const;
  const selection = { namespace, application: name };
  // In any doubt about where it runs, either direction is allowed.
  const isSettled = own.sites.every((site) =>
    site.name === own.activeSite ? site.state !== 'Stopped' : site.state !== 'Running',
  );
  const isOpen = own.headline === 'Move unfinished' || own.headline === 'Moving';
  const sources = own.sites.filter(
    (site) => isOpen || !isSettled || site.name === (own.activeSite ?? site.name),
  );
  return (
    <>
      {sources.map(({ name: from, state }) => (
        <button
          key={from}
          {...common}
          className={state === 'Silent' ? 'primary' : undefined}
          disabled={!isLive || !isAllowed || !(isOpen || isRecent(own.surveyedAt, now))}
          onClick={() =>
            setSubject({
              ...selection,
              action: 'move',
              from,
              isSilent: state === 'Silent',
              hasUnfinished: isOpen,
            })
          }
        >
          {t.moveTo(own.sites.find((site) => site.name !== from)?.name ?? '')}
        </button>
      ))}
      <button
        {...common}
        disabled={!isLive || !isAllowed}
        onClick={() => setSubject({ ...selection, action: 'check', from: own.sites[0]?.name ?? '' })}
      >
        {t.checkNow}
      </button>
      {subject !== undefined && (
        <GroupDialog subject={subject} isLive={isLive} onClose={() => setSubject(undefined)} />
      )}
    </>
  );
}
