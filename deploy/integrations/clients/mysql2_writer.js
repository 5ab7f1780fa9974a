// Usage: npm install mysql2; MYSQL_PWD=… node mysql2_writer.js HOST PORT
// Writes through a mysql2 pool and prints one line per attempt. SETTINGS=1 enables the settings for
// fast failover; copy them into your application. TLS=1 encrypts without verifying the certificate.
const { randomUUID } = require('node:crypto');
const mysql = require('mysql2/promise');

const [host, port] = process.argv.slice(2);
const settings = process.env.SETTINGS !== undefined;
const pool = mysql.createPool({
  host,
  port: Number(port),
  user: process.env.MYSQL_USER || 'app',
  password: process.env.MYSQL_PWD,
  database: 'demo',
  ...(process.env.TLS !== undefined && { ssl: { rejectUnauthorized: false } }),
  // In milliseconds (default: 10 s).
  ...(settings && { connectTimeout: 2000 }),
});

// Every query needs a timeout, because a lost site never closes its connections. The value is in
// milliseconds and must exceed your longest statement.
const timeout = settings ? 10000 : undefined;

async function write(note) {
  const connection = await pool.getConnection();
  let server = '-';
  try {
    const [rows] = await connection.query({ sql: 'SELECT @@server_id AS id', timeout });
    server = rows[0].id;
    await connection.query({ sql: 'INSERT INTO notes (note) VALUES (?)', values: [note], timeout });
    connection.release();
    return server;
  } catch (e) {
    // Discard the connection if its server is read-only or did not respond.
    if (settings && (e.fatal || [1290, 1836].includes(e.errno) || e.code === 'PROTOCOL_SEQUENCE_TIMEOUT')) {
      connection.destroy();
    } else {
      connection.release();
    }
    throw Object.assign(e, { server });
  }
}

async function work(worker) {
  for (;;) {
    const note = randomUUID();
    const line = await write(note).then(
      server => `ok\t${server}\t${note}\t`,
      e => `failed\t${e.server || '-'}\t${note}\t${e.errno} ${`${e.code} ${e.message}`.replace(/\s+/g, ' ')}`,
    );
    console.log(`${Date.now()}\t${worker}\t${line}`);
    await new Promise(resolve => setTimeout(resolve, 100));
  }
}

[1, 2].forEach(work);
