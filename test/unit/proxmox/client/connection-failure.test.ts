import { expect } from 'chai';
import { classifyConnectionError } from '../../../../src/proxmox/client/connection-failure.ts';
import { PVE_CLUSTER_SETTINGS } from '../../../../src/proxmox/client/settings.ts';

describe('a refused connection', () => {
  it("mentions Proxmox VE's port only if the endpoint has none", () => {
    const messageFor = (endpoint: string) =>
      classifyConnectionError(
        { code: 'ECONNREFUSED' },
        { endpoint, method: 'GET', path: '/version' },
        { names: PVE_CLUSTER_SETTINGS, hasCa: true },
      ).error.message;
    expect(messageFor('https://127.0.0.1')).to.include('port 8006');
    expect(messageFor('https://127.0.0.1:8007')).to.not.include('8006');
  });
});
