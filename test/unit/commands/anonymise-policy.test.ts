import { expect } from 'chai';
import type { BalancePolicy } from '../../../src/api/generated/balance-policy.ts';
import { anonymiseWithPolicy } from '../../../src/commands/files/anonymise-policy.ts';
import { checkPolicy, defaultPolicy } from '../../../src/commands/files/policy-file.ts';
import { isRecord } from '../../../src/lib/fields.ts';
import { CRD_FILES } from '../../support/crds/crd-files.ts';
import { maximalSpec } from '../../support/crds/fullest-spec.ts';

const RESOURCES = [
  { type: 'node', node: 'acme-fast' },
  { type: 'node', node: 'acme-slow' },
  { type: 'qemu', vmid: 100, node: 'acme-fast', name: 'acme-db', tags: 'acme-prod', pool: 'acme-pool' },
];

function policyWith(spec: object): BalancePolicy {
  const complete = { clusterRef: { name: 'acme' }, strategy: 'Optimize', ...spec };
  return checkPolicy('The policy', { ...defaultPolicy(), spec: complete });
}

function anonymised(policy: BalancePolicy): BalancePolicy {
  const snapshot = anonymiseWithPolicy({ responses: { '/cluster/resources': RESOURCES } }, policy);
  return checkPolicy('The anonymised policy', snapshot.policy);
}

/** Lists the paths of all values that are set, without list indexes. */
function pathsOf(value: unknown, path = 'spec'): readonly string[] {
  if (Array.isArray(value)) return pathsOf(value[0], path);
  if (isRecord(value)) return Object.entries(value).flatMap(([key, part]) => pathsOf(part, `${path}.${key}`));
  return value === undefined ? [] : [path];
}

describe('the policy of an anonymised snapshot', () => {
  // In this spec, every free text is padded with `x`.
  const fullest = () => {
    const crd = CRD_FILES.find(({ kind }) => kind === 'BalancePolicy') ?? expect.fail('no CRD');
    return { ...defaultPolicy(), spec: maximalSpec(crd.schema) } as BalancePolicy;
  };

  it('has none of the names of the fullest policy', () => {
    expect(JSON.stringify(fullest())).to.include('xxx');
    expect(JSON.stringify(anonymised(fullest()))).not.to.include('xxx');
  });

  it('has every field of the fullest policy except for its windows', () => {
    const wanted = pathsOf(fullest().spec).filter((path) => !path.startsWith('spec.windows.'));
    expect(pathsOf(anonymised(fullest()).spec)).to.have.members(wanted);
  });

  it('drops a field that this version does not know, at any depth', () => {
    const policy = policyWith({
      placement: { rules: [{ name: 'a', type: 'Affinity', guests: { vmids: [100, 101] } }] },
    });
    const withOwners = JSON.parse(JSON.stringify(policy), (_, value) =>
      isRecord(value) ? { ...value, owner: 'acme' } : value,
    );
    expect(anonymised(withOwners)).to.deep.equal(anonymised(policy));
  });

  it('applies load.cpuSpeeds and each list of exclusions to the same nodes and guests', () => {
    const { spec } = anonymised(
      policyWith({
        load: { cpuSpeeds: [{ nodes: ['*-slow'], speed: '50%' }] },
        exclusions: {
          nodes: ['acme-*'],
          vmids: [100],
          types: ['lxc'],
          names: ['ACME-D?'],
          tags: ['*prod'],
          pools: ['acme-pool', 'other'],
        },
      }),
    );
    expect(spec.load?.cpuSpeeds).to.deep.equal([{ nodes: ['node2'], speed: '50%' }]);
    expect(spec.exclusions).to.deep.equal({
      nodes: ['node1', 'node2'],
      vmids: [100],
      types: ['lxc'],
      names: ['guest1'],
      tags: ['tag1'],
      pools: ['pool1', 'no-pool-1'],
    });
  });

  it('stays valid if two domains list nodes that the cluster does not have', () => {
    const domains = [
      { name: 'east', nodes: ['acme-east'] },
      { name: 'west', nodes: ['acme-west'] },
    ];
    expect(anonymised(policyWith({ placement: { domains } })).spec.placement.domains).to.deep.equal([
      { name: 'domain-1', nodes: ['no-node-1'] },
      { name: 'domain-2', nodes: ['no-node-2'] },
    ]);
  });
});
