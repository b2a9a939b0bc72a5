import { useEffect, useState } from 'react';
import type { AccessRules } from '../../protocol.js';
import { getJson, type Reply } from './api.js';

const REFRESH_MS = 60_000;
const RETRY_MS = 2000;

/** Returns the user's permissions in a namespace, or undefined while they load. */
export function useAccess(namespace: string): Reply<AccessRules> | undefined {
  const [loaded, setLoaded] = useState<{ namespace: string; reply: Reply<AccessRules> }>();
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isWanted = true;
    const load = async (): Promise<void> => {
      // A hidden tab must not keep the session alive.
      const reply = document.hidden
        ? undefined
        : await getJson<AccessRules>(`/api/access?namespace=${encodeURIComponent(namespace)}`);
      if (!isWanted) return;
      if (reply !== undefined) setLoaded({ namespace, reply });
      timer = setTimeout(() => void load(), reply?.ok === true ? REFRESH_MS : RETRY_MS);
    };
    void load();
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [namespace]);
  return loaded?.namespace === namespace ? loaded.reply : undefined;
}
