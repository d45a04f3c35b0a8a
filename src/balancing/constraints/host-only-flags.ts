/**
 * The `/proc/cpuinfo` flags that no VM can see, whatever its CPU type. They are the flags of Linux
 * (`cpufeatures.h`) for which QEMU has no feature (`target/i386/cpu.c`), or which KVM
 * masks (`arch/x86/kvm/cpuid.c`). Any other flag counts, also one that a later kernel adds.
 *
 * Mitigations that come with microcode, such as `ibrs`, `ssbd` and `md_clear`, are passed to VMs.
 */
const GROUPS = {
  kernel: 'pti ibpb_exit_to_user invpcid_single up',
  tuning: 'rep_good xtopology extd_apicid amd_dcm art tsc_known_freq tsc_reliable nonstop_tsc_s3',
  power: 'acpi est tm tm2 pbe acc_power rapl cpb epb hw_pstate proc_feedback cppc dtherm ida pln pts hfi',
  hardwarePStates: 'hwp hwp_notify hwp_act_window hwp_epp hwp_pkg_req',
  cacheAllocation:
    'rdt_a cat_l2 cat_l3 cdp_l2 cdp_l3 mba cqm cqm_llc cqm_occup_llc cqm_mbm_total cqm_mbm_local',
  profiling: 'ds_cpl sdbg bpext ptsc perfctr_llc irperf brs amd_lbr_v2 amd_lbr_pmc_freeze',
  platform: 'smx cid xtpr dca pn intel_ppin amd_ppin smca tme pconfig tdx_host_platform',
};

export const HOST_ONLY_FLAGS: ReadonlySet<string> = new Set(Object.values(GROUPS).join(' ').split(' '));
