import { useSearchParams } from 'wouter';

/** A value in the query of the address, so that it can be shared and survives a reload. Empty stands for absent. */
export function useQueryValue(name: string): [value: string, setValue: (value: string) => void] {
  const [query, setQuery] = useSearchParams();
  const setValue = (value: string): void => {
    const changed = new URLSearchParams(location.search);
    if (value === '') changed.delete(name);
    else changed.set(name, value);
    setQuery(changed, { replace: true });
  };
  // wouter decodes its search string once more than URLSearchParams expects.
  return [query.has(name) ? (new URLSearchParams(location.search).get(name) ?? '') : '', setValue];
}
