/** Client libraries with TLS, a client certificate and a password, as with the Secret of a RaftClient. */
import { describeSecured } from './secured.ts';

describeSecured('Password', {
  // The first story turns users on itself. The second fails with a real etcd: with a password, the watch ends when
  // members die.
  Go: ['users', 'killed-members'],
  // The library sends no token with that call.
  'Node etcd3': ['snapshot'],
});
