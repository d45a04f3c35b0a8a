import { expect } from 'chai';
import { parse } from 'yaml';
import { LAB, NAMESPACE, operatorValues, policiesValues } from '../../../../scripts/demo/values.ts';

const CONNECTION = {
  endpoint: 'https://127.0.0.1:12345',
  tokenId: 'someone@pve!token',
  tokenSecret: '11111111-2222-3333-4444-555555555555',
  caCertificate: '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n',
};
const PORTS = { health: 21_001, metrics: 21_002 };

describe("the demo's values", () => {
  it('fit each other: namespace, references, and permissions to read just what there is', () => {
    const operator = parse(operatorValues(PORTS));
    const { policies } = parse(policiesValues(CONNECTION));
    expect(operator.watchNamespaces).to.deep.equal([NAMESPACE]);
    expect(operator.rbac).to.deep.equal({ secretNames: [`${LAB}-pve`], configMapNames: [`${LAB}-ca`] });
    expect(policies[LAB].spec.clusterRef.name).to.equal(LAB);
  });
});
