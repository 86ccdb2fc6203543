// An executor plugin that greets the person in the setting `name`. See docs/plugins.md.
package main

import "../protocol"

func greet(request *protocol.Request, report func(string)) *protocol.Response {
	name := request.Config["name"]
	if name == "" {
		return &protocol.Response{Error: "the setting name is required"}
	}
	greeting := "Hello, " + name + ", from job " + request.JobName + "\n"
	report(greeting)
	return &protocol.Response{Output: []byte(greeting)}
}

func main() {
	(&protocol.Executor{Execute: greet}).Serve()
}
