// The plugin of tests/integration/extensions/test_plugins.py. Its file name selects the kind of plugin, and
// the setting `do` what a call does.
package main

import (
	"fmt"
	"log"
	"net/rpc"
	"os"
	"path/filepath"
	"strings"

	"../../examples/plugins/protocol"
	plugin "github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"
)

func execute(request *protocol.Request, report func(string)) *protocol.Response {
	text := request.Config["text"]
	switch request.Config["do"] {
	case "fail":
		return &protocol.Response{Output: []byte(text), Error: "it went wrong"}
	case "crash":
		panic(text)
	case "hang":
		report(text)
		select {}
	case "environment":
		text = strings.Join(os.Environ(), "\n")
	case "leak":
		log.Print("[WARN] the text is " + text)
		log.Printf(`{"@level":"error","@message":"structured","token":%q}`, text)
		log.Print("[INFO] " + strings.Repeat(text, 5000))
		report("live " + text[:len(text)/2])
		report(text[len(text)/2:])
		return &protocol.Response{Error: "refused " + text}
	case "stream":
		report(text)
		return &protocol.Response{}
	case "flood":
		for i := 0; i < 5000; i++ {
			log.Print("[INFO] flood")
		}
		for i := 0; i < 20; i++ {
			report(strings.Repeat("x", 1<<20))
		}
		return &protocol.Response{}
	}
	return &protocol.Response{Output: []byte(text)}
}

// withStdio adds the stream by which later versions of go-plugin send what a plugin prints.
type withStdio struct{ *protocol.Executor }

type stdioData struct {
	Channel int32  `protobuf:"varint,1,opt,name=channel,proto3"`
	Data    []byte `protobuf:"bytes,2,opt,name=data,proto3"`
}

func (*stdioData) Reset()         {}
func (*stdioData) String() string { return "" }
func (*stdioData) ProtoMessage()  {}

func (w withStdio) GRPCServer(broker *plugin.GRPCBroker, server *grpc.Server) error {
	send := func(_ interface{}, stream grpc.ServerStream) error {
		if err := stream.RecvMsg(&stdioData{}); err != nil {
			return err
		}
		return stream.SendMsg(&stdioData{1, []byte("printed by the executor\n")})
	}
	server.RegisterService(&grpc.ServiceDesc{
		ServiceName: "plugin.GRPCStdio",
		HandlerType: (*interface{})(nil),
		Streams:     []grpc.StreamDesc{{StreamName: "StreamStdio", Handler: send, ServerStreams: true}},
	}, w)
	return w.Executor.GRPCServer(broker, server)
}

type Timestamp struct {
	Seconds int64
	Nanos   int32
}

type Execution struct {
	JobName    string
	Success    bool
	Output     []byte
	NodeName   string
	Group      int64
	Attempt    uint32
	StartedAt  *Timestamp
	FinishedAt *Timestamp
}

type ProcessorArgs struct {
	Execution Execution
	Config    map[string]string
}

type Processor struct{}

func (*Processor) Process(args *ProcessorArgs, reply *Execution) error {
	e := args.Execution
	switch args.Config["do"] {
	case "fail":
		return fmt.Errorf("cannot process %s", e.JobName)
	case "crash":
		panic("processor bug")
	}
	fmt.Println("printed by the processor")
	*reply = e
	reply.Output = append([]byte(strings.ToUpper(string(e.Output))),
		fmt.Sprint(e.JobName, " ", e.Success, " ", e.Attempt, " ", args.Config["reporting_node"], " ", e.StartedAt.Seconds)...)
	return nil
}

func (p *Processor) Server(*plugin.MuxBroker) (interface{}, error)            { return p, nil }
func (*Processor) Client(*plugin.MuxBroker, *rpc.Client) (interface{}, error) { return nil, nil }

func main() {
	log.SetFlags(0)
	config := plugin.ServeConfig{HandshakeConfig: protocol.Handshake}
	switch filepath.Base(os.Args[0]) {
	case "dkron-executor-old":
		(&protocol.Executor{Execute: execute, OldNames: true}).Serve()
		return
	case "dkron-processor-upper":
		config.Plugins = plugin.PluginSet{"processor": &Processor{}}
	default:
		config.Plugins = plugin.PluginSet{"executor": withStdio{&protocol.Executor{Execute: execute}}}
		config.GRPCServer = plugin.DefaultGRPCServer
	}
	plugin.Serve(&config)
}
