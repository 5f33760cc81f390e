// Runs node-zookeeper-client against the given servers. Each part prints "ok NAME".
// After printing "kill the leader", the program waits for a line on stdin.
// usage: node client.js HOST:PORT,HOST:PORT...
const zookeeper = require('node-zookeeper-client')
const assert = require('assert')
const { promisify } = require('util')
const { CreateMode, Event, Exception, ACL, Permission, Id } = zookeeper

const connect = () => new Promise((resolve, reject) => {
  const client = zookeeper.createClient(process.argv[2], { sessionTimeout: 20000, retries: 20 })
  client.once('connected', () => resolve(client))
  client.connect()
})
const call = (client, name, ...args) => promisify(client[name].bind(client))(...args)
const failsWith = (code, promise) => assert.rejects(promise, e => e.getCode() === code)
// A client's server may lag behind the others. It has caught up when it answers a write; this library has no sync.
const catchUp = client => call(client, 'setData', '/', Buffer.alloc(0))
const event = set => new Promise(resolve => set(resolve))

async function nodes(a, b) {
  assert.equal(await call(a, 'create', '/js', Buffer.from('1')), '/js')
  await failsWith(Exception.NODE_EXISTS, call(a, 'create', '/js'))
  await call(a, 'mkdirp', '/js/deep/er')
  const changed = event(resolve => a.getData('/js', resolve, () => {}))
  const children = event(resolve => a.getChildren('/js', resolve, () => {}))
  await call(a, 'getData', '/js')
  await call(b, 'setData', '/js', Buffer.from('2'), 0)
  await call(b, 'create', '/js/seq-', CreateMode.PERSISTENT_SEQUENTIAL)
  assert.equal((await changed).getType(), Event.NODE_DATA_CHANGED)
  assert.equal((await children).getType(), Event.NODE_CHILDREN_CHANGED)
  await failsWith(Exception.BAD_VERSION, call(b, 'setData', '/js', Buffer.from('3'), 0))
  await call(a, 'removeRecursive', '/js/deep')
  assert.equal((await call(a, 'getChildren', '/js')).length, 1)
}

async function transactions(a) {
  const t = a.transaction().check('/js').create('/js/t', Buffer.from('x')).setData('/js/t', Buffer.from('y'), 0).remove('/js/t')
  assert.equal((await call(t, 'commit')).length, 4)
  await failsWith(Exception.NO_NODE, call(a.transaction().create('/js/never').remove('/nope'), 'commit'))
  assert.equal(await call(a, 'exists', '/js/never'), null)
}

async function acls(a, b) {
  a.addAuthInfo('digest', Buffer.from('user:password'))
  await call(a, 'create', '/js/secret', Buffer.from('x'), [new ACL(Permission.ALL, new Id('auth', ''))], CreateMode.PERSISTENT)
  await catchUp(b)
  await failsWith(Exception.NO_AUTH, call(b, 'getData', '/js/secret'))
  assert.equal((await call(a, 'getACL', '/js/secret'))[0].id.scheme, 'digest')
}

async function failover(a, b) {
  await call(a, 'create', '/js/mine', CreateMode.EPHEMERAL)
  const session = a.getSessionId().toString('hex')
  const changed = event(resolve => a.getData('/js', resolve, () => {}))
  await call(a, 'getData', '/js')
  console.log('kill the leader')
  await new Promise(resolve => process.stdin.once('data', resolve))
  for (let written = false; !written;) {
    written = await call(b, 'setData', '/js', Buffer.from('after')).then(() => true, () => new Promise(r => setTimeout(() => r(false), 10)))
  }
  await changed
  const stat = await call(a, 'exists', '/js/mine')
  assert(stat, 'the ephemeral znode must survive')
  assert.equal(a.getSessionId().toString('hex'), session)
}

async function main() {
  const [a, b] = [await connect(), await connect()]
  for (const part of [nodes, transactions, acls, failover]) {
    await part(a, b)
    console.log('ok', part.name)
  }
  a.close()
  b.close()
  process.stdin.unref()
}
setTimeout(() => { console.log('timed out'); process.exit(1) }, 120000).unref()
main().catch(e => { console.log(e); process.exit(1) })
