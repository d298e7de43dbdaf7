// What `/preact.js` has: htm's one file with Preact and its hooks.
export { html, render } from 'htm/preact';
export { createContext } from 'preact';
export * from 'preact/hooks';
