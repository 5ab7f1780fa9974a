// Usage: MYSQL_PWD=… go run . HOST PORT
// Writes through database/sql and prints one line per attempt. SETTINGS=1 enables the settings for
// fast failover; copy them into your application. TLS=1 encrypts without verifying the certificate.
package main

import (
	"context"
	"crypto/rand"
	"database/sql"
	"fmt"
	"os"
	"strings"
	"time"

	_ "github.com/go-sql-driver/mysql"
)

func main() {
	user := os.Getenv("MYSQL_USER")
	if user == "" {
		user = "app"
	}
	dsn := user + ":" + os.Getenv("MYSQL_PWD") + "@tcp(" + os.Args[1] + ":" + os.Args[2] + ")/demo?tls="
	if os.Getenv("TLS") != "" {
		dsn += "skip-verify"
	} else {
		dsn += "false"
	}
	if os.Getenv("SETTINGS") != "" {
		// rejectReadOnly discards a connection to a read-only server and retries the statement. timeout
		// limits connecting. readTimeout detects a hung server and must exceed your longest statement.
		dsn += "&rejectReadOnly=true&timeout=2s&readTimeout=10s&writeTimeout=10s"
	}
	db, err := sql.Open("mysql", dsn)
	if err != nil {
		panic(err)
	}
	for worker := 1; worker <= 2; worker++ {
		go work(db, worker)
	}
	select {}
}

func work(db *sql.DB, worker int) {
	for {
		id := make([]byte, 16)
		rand.Read(id)
		note := fmt.Sprintf("%x", id)
		server, err := write(db, note)
		what, text := "ok", ""
		if err != nil {
			what, text = "failed", strings.Join(strings.Fields(err.Error()), " ")
		}
		fmt.Printf("%d\t%d\t%s\t%s\t%s\t%s\n", time.Now().UnixMilli(), worker, what, server, note, text)
		time.Sleep(100 * time.Millisecond)
	}
}

func write(db *sql.DB, note string) (string, error) {
	server := "-"
	c, err := db.Conn(context.Background())
	if err != nil {
		return server, err
	}
	defer c.Close()
	if err = c.QueryRowContext(context.Background(), "SELECT @@server_id").Scan(&server); err != nil {
		return "-", err
	}
	_, err = c.ExecContext(context.Background(), "INSERT INTO notes (note) VALUES (?)", note)
	return server, err
}
