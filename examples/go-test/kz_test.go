// Gives a test its own Kafka cluster. Copy this file into your package; it needs only the standard library.

package orders

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

const kzLogLinesShown = 50

// Unlike the default client, this one ignores $HTTP_PROXY.
var kzHTTP = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

type kzCluster struct {
	BootstrapServers string `json:"bootstrap_servers"`
	APIURL           string `json:"api_url"`
	APIToken         string `json:"api_token"`
	LogFile          string `json:"log_file"`
	t                testing.TB
}

// startKz runs $KZ, or else the kz on the PATH, with these options of `kz dev`. It returns when the cluster is ready.
// The cluster ends with the test, and a failed test shows the end of the servers' log.
func startKz(t testing.TB, options ...string) *kzCluster {
	t.Helper()
	kz := &kzCluster{t: t}
	binary := os.Getenv("KZ")
	if binary == "" {
		binary = "kz"
	}

	// kz exits when its standard input closes, even if this process is killed.
	var log, stderr bytes.Buffer
	process := exec.Command(binary, append([]string{"dev", "--ephemeral"}, options...)...)
	process.Env = []string{"PATH=" + os.Getenv("PATH"), "TMPDIR=" + os.TempDir()}
	process.Stderr = &stderr
	stdin, err := process.StdinPipe()
	kz.check(err)
	stdout, err := process.StdoutPipe()
	kz.check(err)
	kz.check(process.Start())
	t.Cleanup(func() {
		stdin.Close()
		defer time.AfterFunc(10*time.Second, func() { process.Process.Kill() }).Stop()
		process.Wait()
		if t.Failed() {
			var lines []string // warnings, errors, verbs and leader changes
			for line := range strings.SplitSeq(log.String()+stderr.String(), "\n") {
				if !strings.Contains(line, "] INFO ") || strings.HasSuffix(line, "(kz.dev)") {
					lines = append(lines, line)
				}
			}
			if len(lines) > kzLogLinesShown {
				lines = lines[len(lines)-kzLogLinesShown:]
			}
			t.Logf("The servers' log ends with:\n%s", strings.Join(lines, "\n"))
		}
	})

	line, err := bufio.NewReader(stdout).ReadBytes('\n')
	if err != nil {
		t.Fatal("kz did not start")
	}
	kz.check(json.Unmarshal(line, kz))
	logFile, err := os.Open(kz.LogFile)
	kz.check(err)
	t.Cleanup(func() { // runs before the cleanup above
		log.ReadFrom(logFile)
		logFile.Close()
	})
	return kz
}

// Get calls the HTTP API, as in Get("wait-group?group=billing", nil), and fails the test if the operation fails.
// It decodes the response into result, unless that is nil.
func (kz *kzCluster) Get(operation string, result any) {
	kz.t.Helper()
	kz.send(http.MethodGet, operation, "", result)
}

// Post is like Get, with a JSON object as the body, as in Post("evict", `{"group": "billing"}`, nil).
func (kz *kzCluster) Post(operation, body string, result any) {
	kz.t.Helper()
	kz.send(http.MethodPost, operation, body, result)
}

func (kz *kzCluster) send(method, operation, body string, result any) {
	kz.t.Helper()
	request, err := http.NewRequest(method, kz.APIURL+"/"+operation, strings.NewReader(body))
	kz.check(err)
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Authorization", "Bearer "+kz.APIToken)
	response, err := kzHTTP.Do(request)
	kz.check(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	kz.check(err)
	if response.StatusCode != http.StatusOK {
		kz.t.Fatalf("%s failed: %s", operation, text)
	}
	if result != nil {
		kz.check(json.Unmarshal(text, result))
	}
}

func (kz *kzCluster) check(err error) {
	kz.t.Helper()
	if err != nil {
		kz.t.Fatal(err)
	}
}
