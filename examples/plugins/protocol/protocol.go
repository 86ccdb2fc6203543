// Package protocol is the plugin's side of Dkron's executor protocol, on top of go-plugin.
// The messages are declared by struct tags, so that building needs no protoc.
package protocol

import (
	"context"

	"github.com/golang/protobuf/proto"
	plugin "github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"
)

// Handshake is the same for executors and processors.
var Handshake = plugin.HandshakeConfig{
	ProtocolVersion:  1,
	MagicCookieKey:   "DKRON_PLUGIN_MAGIC_COOKIE",
	MagicCookieValue: "b29a76488b6f3ca7955c5f769b50641f0fcd88748d8cedecda313d516320ca19",
}

// Request is one run of a job.
type Request struct {
	JobName      string            `protobuf:"bytes,1,opt,name=job_name,proto3"`
	Config       map[string]string `protobuf:"bytes,2,rep,name=config,proto3" protobuf_key:"bytes,1,opt,name=key,proto3" protobuf_val:"bytes,2,opt,name=value,proto3"`
	StatusServer uint32            `protobuf:"varint,3,opt,name=status_server,proto3"`
}

// Response is its result. The run has failed if Error is not empty.
type Response struct {
	Output []byte `protobuf:"bytes,1,opt,name=output,proto3"`
	Error  string `protobuf:"bytes,2,opt,name=error,proto3"`
}

type update struct {
	Output []byte `protobuf:"bytes,2,opt,name=output,proto3"`
}

func (m *Request) Reset()          { *m = Request{} }
func (m *Request) String() string  { return proto.CompactTextString(m) }
func (*Request) ProtoMessage()     {}
func (m *Response) Reset()         { *m = Response{} }
func (m *Response) String() string { return proto.CompactTextString(m) }
func (*Response) ProtoMessage()    {}
func (m *update) Reset()           { *m = update{} }
func (m *update) String() string   { return proto.CompactTextString(m) }
func (*update) ProtoMessage()      {}

// Executor serves runs. Execute is called concurrently, and `report` sends live output.
type Executor struct {
	plugin.NetRPCUnsupportedPlugin
	Execute func(request *Request, report func(output string)) *Response
	// OldNames selects the service names of Dkron 4.0.8 and earlier.
	OldNames bool
}

// Serve returns when the agent shuts the plugin down.
func (e *Executor) Serve() {
	plugin.Serve(&plugin.ServeConfig{
		HandshakeConfig: Handshake,
		Plugins:         plugin.PluginSet{"executor": e},
		GRPCServer:      plugin.DefaultGRPCServer,
	})
}

// GRPCServer is called by go-plugin to register the executor's service.
func (e *Executor) GRPCServer(broker *plugin.GRPCBroker, server *grpc.Server) error {
	service, updateMethod := "types.v1.ExecutorService", "/types.v1.StatusHelperService/Update"
	if e.OldNames {
		service, updateMethod = "types.Executor", "/types.StatusHelper/Update"
	}
	handle := func(_ interface{}, ctx context.Context, decode func(interface{}) error,
		_ grpc.UnaryServerInterceptor) (interface{}, error) {
		request := &Request{}
		if err := decode(request); err != nil {
			return nil, err
		}
		status, err := broker.Dial(request.StatusServer)
		if err != nil {
			return nil, err
		}
		defer status.Close()
		return e.Execute(request, func(output string) {
			// Live output is best effort, and the reply has no content.
			_ = status.Invoke(ctx, updateMethod, &update{[]byte(output)}, &update{})
		}), nil
	}
	server.RegisterService(&grpc.ServiceDesc{
		ServiceName: service,
		HandlerType: (*interface{})(nil),
		Methods:     []grpc.MethodDesc{{MethodName: "Execute", Handler: handle}},
	}, e)
	return nil
}

// GRPCClient completes go-plugin's interface. Only a host would call it.
func (*Executor) GRPCClient(context.Context, *plugin.GRPCBroker, *grpc.ClientConn) (interface{}, error) {
	return nil, nil
}
