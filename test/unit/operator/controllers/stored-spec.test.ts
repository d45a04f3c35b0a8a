import { expect } from 'chai';
import { BALANCE_POLICIES } from '../../../../src/resources/kinds.ts';
import { describeOwnerless, type OwnerlessRule } from '../../../../src/resources/ownerless-rules.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

const RULES = ['a', 'b', 'c'].map((name) => ({
  name,
  type: 'Pin',
  guests: { tags: [name] },
  nodes: ['pve1'],
}));

const keyed = (...names: readonly string[]) =>
  Object.fromEntries(names.map((name) => [`k:{"name":"${name}"}`, { '.': {}, 'f:name': {} }]));

/** Reads a policy with three rules, given the rules that each field manager owns. */
function read(...owned: readonly (object | undefined)[]) {
  const managedFields = owned.map((rules) => ({
    manager: 'helm',
    operation: 'Apply',
    fieldsV1: { 'f:spec': { 'f:mode': {}, ...(rules && { 'f:placement': { 'f:rules': rules } }) } },
  }));
  const status = { manager: 'pve-cslb-operator', subresource: 'status', fieldsV1: { 'f:status': {} } };
  const spec = { clusterRef: { name: 'lab' }, mode: 'DryRun', placement: { rules: RULES } };
  const object = { metadata: { managedFields: [...managedFields, status] }, spec };
  const policy = BALANCE_POLICIES.read?.(object) as {
    readonly spec: { readonly placement: { readonly rules: readonly { readonly name: string }[] } };
    readonly ownerlessRules?: readonly OwnerlessRule[];
  };
  return { rules: policy.spec.placement.rules.map(({ name }) => name).join(''), left: policy.ownerlessRules };
}

describe('a policy as the API server has it', () => {
  it('gets the defaults that an older CRD does not fill in', () => {
    const spec = { clusterRef: { name: 'lab' }, mode: 'Automatic', placement: { drainNodes: ['pve1'] } };
    const { placement } = policySpec();
    expect(BALANCE_POLICIES.read?.({ spec }))
      .to.have.nested.property('spec.placement')
      .that.deep.equals({ ...placement, drainNodes: ['pve1'] });
  });

  it('has each rule that a field manager owns, alone or with the whole list', () => {
    expect(read(keyed('a'), keyed('b', 'c'))).to.deep.equal({ rules: 'abc', left: undefined });
    expect(read({})).to.deep.equal({ rules: 'abc', left: undefined });
    expect(read({}, keyed('c'))).to.deep.equal({ rules: 'abc', left: undefined });
  });

  it('has every rule if field ownership is unknown', () => {
    expect(read()).to.deep.equal({ rules: 'abc', left: undefined });
  });

  it('has no rule that was removed and is stored anyway, and says how to delete it', () => {
    const { rules, left = [] } = read(keyed('a'), keyed('c'));
    expect(rules).to.equal('ac');
    expect(left).to.deep.equal([{ name: 'b', index: 1 }]);
    expect(read(undefined).rules).to.equal('');
    const [sentence] = describeOwnerless(left, { namespace: 'proxmox', name: 'lab' });
    expect(sentence).to.match(
      /run `kubectl patch bpol lab --namespace proxmox --type json --patch '\[\{"op":"test",.*"value":"b"\},\{"op":"remove","path":"\/spec\/placement\/rules\/1"\}\]'`\.$/,
    );
  });
});
