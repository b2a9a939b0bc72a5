import { useEffect, useState, type ReactNode } from 'react';
import type { Problem, SignInMethod } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { getJson, postJson, type Reply } from '../state/api.js';
import { withSessionLock } from '../state/refresh.js';
import { refreshSession } from '../state/session.js';
import { PageTitle } from '../ui/layout.js';
import { Loading, ProblemNotice } from '../ui/states.js';
import { Brand, LanguageButton } from './shell.js';

export const Splash = ({ children }: { children: ReactNode }): ReactNode => (
  <main className="splash">
    <header>
      <Brand />
      <LanguageButton />
    </header>
    <div className="card">{children}</div>
  </main>
);

export function SignInPage({ problem: cause }: { problem: Problem | undefined }): ReactNode {
  const t = useText();
  const [offer, setOffer] = useState<Reply<{ methods: SignInMethod[] }>>();
  const [failure, setFailure] = useState<Problem>();
  useEffect(() => void getJson<{ methods: SignInMethod[] }>('/api/sign-in').then(setOffer), []);
  const methods = offer?.ok === true ? offer.value.methods : [];
  const problem = failure ?? (offer?.ok === false ? offer.problem : cause);
  return (
    <Splash>
      <PageTitle title={t.signIn} />
      <p className="muted">{t.signInIntro}</p>
      {problem !== undefined && <ProblemNotice problem={problem} />}
      {offer === undefined && <Loading />}
      {methods.includes('oidc') && (
        <a
          className="button primary"
          href={`/auth/oidc?next=${encodeURIComponent(location.pathname + location.search)}`}
        >
          {t.signInWithOidc}
        </a>
      )}
      {methods.includes('link') && (
        <div>
          <p>{t.linkHint}</p>
          <pre className="command">drover console</pre>
        </div>
      )}
      {methods.includes('token') && <TokenForm onFailure={setFailure} />}
    </Splash>
  );
}

function TokenForm({ onFailure }: { onFailure: (problem: Problem) => void }): ReactNode {
  const t = useText();
  const [token, setToken] = useState('');
  const [isSending, setSending] = useState(false);
  const submit = async (): Promise<void> => {
    setSending(true);
    const reply = await withSessionLock(() => postJson('/api/sign-in/token', { token: token.trim() }));
    if (reply.ok) await refreshSession();
    else onFailure(reply.problem);
    setSending(false);
  };
  return (
    <form
      className="fields"
      onSubmit={(event) => {
        event.preventDefault();
        void submit();
      }}
    >
      <label>
        <span>{t.token}</span>
        <input
          type="password"
          autoComplete="off"
          required
          value={token}
          onChange={({ target }) => setToken(target.value)}
        />
        <small>{t.tokenHint}</small>
      </label>
      <button type="submit" disabled={isSending}>
        {t.signIn}
      </button>
    </form>
  );
}
