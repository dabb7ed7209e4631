// See shop.mjs.
package main

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
)

var fixed = os.Getenv("FIXED") == "1"

func redis(command string) string {
	address, _ := url.Parse(os.Getenv("REDIS_URL"))
	connection, err := net.Dial("tcp", address.Host)
	if err != nil {
		panic(err)
	}
	defer connection.Close()
	words := strings.Fields(command)
	request := fmt.Sprintf("*%d\r\n", len(words))
	for _, word := range words {
		request += fmt.Sprintf("$%d\r\n%s\r\n", len(word), word)
	}
	fmt.Fprint(connection, request)
	line, _ := bufio.NewReader(connection).ReadString('\n')
	return strings.TrimSpace(line)
}

// Returns false after a timeout.
func bank(path, key string, timeout time.Duration) bool {
	request, _ := http.NewRequest("POST", "http://bank.example/"+path, strings.NewReader("{}"))
	if key != "" {
		request.Header.Set("Idempotency-Key", key)
	}
	response, err := (&http.Client{Timeout: timeout}).Do(request)
	return err == nil && response.Body.Close() == nil
}

func renew(done chan bool) {
	for {
		select {
		case <-done:
			return
		case <-time.After(10 * time.Second):
			redis("PEXPIRE lock 30000")
		}
	}
}

func payOut(writer http.ResponseWriter, _ *http.Request) {
	if redis("SET lock taken NX PX 30000") != "+OK" {
		writer.WriteHeader(409)
		return
	}
	done := make(chan bool)
	if fixed {
		go renew(done)
	}
	if redis("EXISTS paid") != ":0" {
		writer.WriteHeader(409)
	} else if bank("payouts", "", 0) {
		redis("SET paid yes")
	}
	close(done)
	redis("DEL lock")
}

func charge(writer http.ResponseWriter, _ *http.Request) {
	key := ""
	if fixed {
		key = fmt.Sprint("charge-", time.Now().UnixNano())
	}
	if !bank("charges", key, 20*time.Second) && !bank("charges", key, 0) {
		writer.WriteHeader(502)
	}
}

func sendStatements() {
	for {
		time.Sleep(time.Until(time.Now().Add(21 * time.Hour).Truncate(24 * time.Hour).Add(3 * time.Hour)))
		if fixed && redis(fmt.Sprintf("SET day:%d taken NX", time.Now().Unix()/86400)) != "+OK" {
			continue
		}
		if redis("EXISTS subscribed") == ":1" {
			bank("statements", "", 0)
		}
	}
}

func main() {
	if os.Getenv("BUG") == "daily" {
		go sendStatements()
	}
	http.HandleFunc("/payOut", payOut)
	http.HandleFunc("/charge", charge)
	http.HandleFunc("/subscribe", func(http.ResponseWriter, *http.Request) { redis("SET subscribed yes") })
	panic(http.ListenAndServe(":"+os.Getenv("PORT"), nil))
}
