/** Client libraries with TLS and a client certificate, as in a RaftCluster with its defaults. */
import { describeSecured } from './secured.ts';

// That story expects a client without a name.
describeSecured('Certificate', { Go: ['users'] });
