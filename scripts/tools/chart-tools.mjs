export const HELM_RELEASE = 'v4.3.1';
/** The checksums are the ones published upstream. */
const SHA256 = {
  'darwin-amd64': '34bec4eba761ba5c16d1965ee6b8f5b0abe5993974a802274e2a4f0418893d89',
  'darwin-arm64': '6b4e61c8cd27d99e5a801e63ff25dd5c70b36875c2cd659d3e9ce6b76fc23198',
  'linux-amd64': '0403a88ae20913d11b10a2467b50087721fea7581736da6b9d3992f5357fe54b',
  'linux-arm64': '8cf8f66ecbc252ac8f7f06cca68aba88508ddfde3a6a34feb1678ad1694b4f88',
};

/**
 * Helm, which renders, checks and installs the charts.
 *
 * @type {import('./tools.mjs').ToolSet}
 */
export const CHART_TOOLS = {
  testsWithout: 'npm run test:unit',
  variable: 'CHART_TOOLS',
  cache: 'chart-tools',
  tools: ['helm'],
  archives: Object.fromEntries(
    Object.entries(SHA256).map(([platform, sum]) => [
      platform,
      [
        {
          url: `https://get.helm.sh/helm-${HELM_RELEASE}-${platform}.tar.gz`,
          digest: `sha256:${sum}`,
          tools: ['helm'],
        },
      ],
    ]),
  ),
  condaPackages: { helm: 'kubernetes-helm=4.2.0' },
};
