/** The flag for `placement.proxlbTags`, shared by all commands that read a policy. */
export const PROXLB_OPTION = {
  'proxlb-tags': { help: "honour ProxLB's ignore, pin, affinity and anti-affinity tags" },
} as const;
