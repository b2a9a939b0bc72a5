import { useState, type ReactNode } from 'react';
import { isGranted } from '../../permissions.js';
import type { AccessRules, ConsoleKind, Problem } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { useAccess } from '../state/access.js';
import { useNamespace } from '../state/namespace.js';
import { signOut, useSession } from '../state/session.js';
import { Card, Facts, PageTitle, Table } from '../ui/layout.js';
import { Loading, Notice, ProblemNotice } from '../ui/states.js';
import { Time } from '../ui/time.js';

export function AccountPage(): ReactNode {
  const t = useText();
  const { user, groups, method, expires, kinds, defaultNamespace = 'default' } = useSession();
  const namespace = useNamespace() ?? defaultNamespace;
  const access = useAccess(namespace);
  const [failure, setFailure] = useState<Problem>();
  return (
    <>
      <PageTitle title={t.account}>
        <div className="operations">
          <button type="button" onClick={() => void signOut().then(setFailure)}>
            {t.signOut}
          </button>
        </div>
      </PageTitle>
      {failure !== undefined && <ProblemNotice problem={failure} />}
      <Card>
        <Facts
          facts={[
            [t.user, user],
            [t.groups, groups.join(', ')],
            [t.signedInWith, t.methods[method]],
            [t.sessionEnds, <Time key="end" at={expires} />],
          ]}
        />
      </Card>
      {access?.ok === true && access.value.isIncomplete && (
        <Notice tone="warning">{t.incompleteRules}</Notice>
      )}
      <Card title={t.permissionsIn(namespace)}>
        {access === undefined && <Loading />}
        {access?.ok === false && <ProblemNotice problem={access.problem} isRetried />}
        {access?.ok === true && (
          <Table
            label={t.permissionsIn(namespace)}
            columns={[t.resource, t.verbs]}
            rows={kinds.map((kind) => [
              `${kind.plural}.${kind.group}`,
              listVerbs(access.value, kind, t.onlyFor).join(', ') || t.noVerbs,
            ])}
          />
        )}
      </Card>
    </>
  );
}

function listVerbs(
  { rules }: AccessRules,
  { group, plural }: ConsoleKind,
  onlyFor: (names: string) => string,
): string[] {
  const verbs = rules
    .filter((rule) =>
      isGranted(
        { rules: [rule], isIncomplete: false },
        { group, resource: plural, name: rule.resourceNames?.[0], verbs: rule.verbs },
      ),
    )
    .flatMap(({ verbs: granted, resourceNames = [] }) =>
      resourceNames.length === 0
        ? granted
        : granted.map((verb) => `${verb} (${onlyFor(resourceNames.join(', '))})`),
    );
  return [...new Set(verbs)].sort();
}
