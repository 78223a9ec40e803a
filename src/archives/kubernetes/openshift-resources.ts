/** OpenShift's own API servers store their resources beside those of kube-apiserver, below a second prefix. */
import { type KindNames, pluralize } from './built-in-resources.ts';

/** The prefix of OpenShift's kube-apiserver. It stands for both. */
export const OPENSHIFT_MAIN_PREFIX = '/kubernetes.io/';
export const OPENSHIFT_PREFIX = '/openshift.io/';

/** The path of the keys, the first part of the group, the kind and its short names. */
const kinds = [
  'brokertemplateinstances template BrokerTemplateInstance',
  'buildconfigs build BuildConfig bc',
  'builds build Build',
  'deploymentconfigs apps DeploymentConfig dc',
  'groups user Group',
  'images image Image',
  'imagestreams image ImageStream is',
  'oauth/accesstokens oauth OAuthAccessToken',
  'oauth/authorizetokens oauth OAuthAuthorizeToken',
  'oauth/clientauthorizations oauth OAuthClientAuthorization',
  'oauth/clients oauth OAuthClient',
  'rangeallocations security RangeAllocation',
  'routes route Route',
  'templateinstances template TemplateInstance',
  'templates template Template',
  'useridentities user Identity',
  'users user User',
];

/** By the path of their keys, with the prefix. */
export const openShiftResources: ReadonlyMap<string, KindNames> = new Map(
  kinds.map((line) => {
    const [path = '', group = '', kind = '', ...aliases] = line.split(' ');
    return [OPENSHIFT_PREFIX + path, { kind, plural: pluralize(kind), group: `${group}.openshift.io`, aliases }];
  }),
);

/** A logout deletes these, and no undelete may undo it. */
export const openShiftTokens = [`${OPENSHIFT_PREFIX}oauth/accesstokens`, `${OPENSHIFT_PREFIX}oauth/authorizetokens`];
