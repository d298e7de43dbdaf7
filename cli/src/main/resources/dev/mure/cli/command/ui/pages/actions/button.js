// A button that only opens its action's dialog. Hidden from read-only users.
/** @import { Action } from './definitions.js' */
import { AppContext } from '../cluster/hooks.js';
import { html, useContext } from '../preact.js';
import { ACTIONS } from './definitions.js';

/** @param {{action: Action, primary?: boolean}} props */
export function ActionButton({ action, primary }) {
  const { isAdmin, outage, openDialog } = useContext(AppContext);
  const label = ACTIONS[action.kind ?? 'KIND_UNSPECIFIED']?.label;
  if (!isAdmin || !label) return null;
  return html`<button class=${primary ? 'main' : ''} disabled=${Boolean(outage)} onClick=${() => openDialog(action)}>${label}</button>`;
}
