// Hash-based routing. A URL never triggers an action, because any site can link to it.
import { useLayoutEffect, useState } from './preact.js';

/** @param {'services' | 'nodes' | 'stacks' | 'shell'} kind @param {string | undefined} name */
export const routeTo = (kind, name) => `#/${kind}/${encodeURIComponent(name ?? '')}`;

function currentRoute() {
  const [, kind = '', name = ''] = location.hash.split('/');
  try {
    return { kind, name: decodeURIComponent(name) };
  } catch {
    return { kind, name };
  }
}

export function useRoute() {
  const [route, setRoute] = useState(currentRoute);
  useLayoutEffect(() => {
    const onHashChange = () => {
      // The user pasted the URL of another `mure ui` process.
      if (location.hash.startsWith('#key=')) location.reload();
      else if (!history.state) history.replaceState({ hasInAppHistory: true }, '');
      setRoute(currentRoute());
    };
    if (!history.state) history.replaceState({ hasInAppHistory: false }, '');
    addEventListener('hashchange', onHashChange);
    return () => removeEventListener('hashchange', onHashChange);
  }, []);
  return route;
}

/** Navigates back without leaving the web UI. */
export function goBack() {
  if (history.state?.hasInAppHistory) history.back();
  else if (currentRoute().kind) location.hash = '#/';
}
