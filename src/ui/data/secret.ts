const STORAGE_KEY = 'secret';
const REQUEST = 'request';

/** This tab's copy of the secret that the server requires. */
export interface Secret {
  value(): string;
  /**
   * Records whether the server accepts the secret. After a rejection, asks the other tabs for their secret.
   */
  setAccepted(isAccepted: boolean): void;
}

/**
 * Reads the secret from the URL fragment and removes it from the address bar. This is repeated if the user
 * pastes a new URL into the tab. Tabs of the same origin share the secret over a BroadcastChannel. A cookie
 * would leak the secret to other ports, and local storage would keep it after the tabs are closed.
 */
export function trackSecret(): Secret {
  const channel = new BroadcastChannel(STORAGE_KEY);
  const value = () => sessionStorage.getItem(STORAGE_KEY) ?? '';
  let isAccepted = false;

  function takeFromAddress(): void {
    const given = /^#secret=([\w-]+)$/.exec(location.hash)?.[1];
    if (given === undefined) return;
    sessionStorage.setItem(STORAGE_KEY, given);
    history.replaceState(null, '', location.pathname);
  }

  channel.onmessage = ({ data }) => {
    if (data === REQUEST && isAccepted) channel.postMessage({ secret: value() });
    if (typeof data?.secret === 'string' && !isAccepted) sessionStorage.setItem(STORAGE_KEY, data.secret);
  };
  addEventListener('hashchange', takeFromAddress);
  takeFromAddress();
  return {
    value,
    setAccepted(accepted) {
      isAccepted = accepted;
      if (!accepted) channel.postMessage(REQUEST);
    },
  };
}
