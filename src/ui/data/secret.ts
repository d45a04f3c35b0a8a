const STORAGE_KEY = 'secret';
const REQUEST = 'request';

/** This tab's copy of the secret that the server requires. */
export interface Secret {
  value(): string;
  /** Records whether the server accepts the secret. If it does not, the other tabs are asked for theirs. */
  setAccepted(isAccepted: boolean): void;
}

/**
 * Takes the secret from the URL fragment, also when a new address is pasted later, and removes it from the
 * address bar. Tabs of the same origin share the secret over a channel. Cookies would leak it to other ports,
 * and local storage would outlive the tabs.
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
