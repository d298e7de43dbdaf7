// Where a page is. All stands behind `#`, and nothing in an address does anything by itself: any site can link to one.
import { useLayoutEffect, useState } from './preact.js';

/** @param {'services' | 'nodes' | 'stacks' | 'shell'} kind @param {string | undefined} name */
export const addressOf = (kind, name) => `#/${kind}/${encodeURIComponent(name ?? '')}`;

function current() {
  const [, kind = '', name = ''] = location.hash.split('/');
  try {
    return { kind, name: decodeURIComponent(name) };
  } catch {
    return { kind, name };
  }
}

export function useRoute() {
  const [route, setRoute] = useState(current);
  useLayoutEffect(() => {
    const changed = () => {
      // An address of another run of `mure ui` was pasted.
      if (location.hash.startsWith('#key=')) location.reload();
      else if (!history.state) history.replaceState({ fromOurs: true }, '');
      setRoute(current());
    };
    if (!history.state) history.replaceState({ fromOurs: false }, '');
    addEventListener('hashchange', changed);
    return () => removeEventListener('hashchange', changed);
  }, []);
  return route;
}

/** Never out of the pages. */
export function goBack() {
  if (history.state?.fromOurs) history.back();
  else if (current().kind) location.hash = '#/';
}
