// The server of test_grpc_executor.py. It serves test.Notes from a descriptor set, and prints a line
// for each call and cancellation.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/reflection"
	rpb "google.golang.org/grpc/reflection/grpc_reflection_v1alpha"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

var (
	address     = flag.String("listen", "", "IP:PORT")
	protoset    = flag.String("protoset", "", "the schema")
	version     = flag.String("reflection", "v1alpha", "v1, v1alpha or none")
	token       = flag.String("token", "", "the required value of authorization, also for reflection")
	certificate = flag.String("certificate", "", "enables TLS; the key is in NAME-key.pem")
	clientCA    = flag.String("client-ca", "", "requires a client certificate")
	files       = protoregistry.GlobalFiles
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

type note struct{ *dynamicpb.Message }

func (n note) field(name protoreflect.Name) protoreflect.FieldDescriptor {
	return n.Descriptor().Fields().ByName(name)
}
func (n note) text() string        { return n.Get(n.field("text")).String() }
func (n note) count() int64        { return n.Get(n.field("count")).Int() }
func (n note) setText(text string) { n.Set(n.field("text"), protoreflect.ValueOfString(text)) }

func header(stream grpc.ServerStream, name string) string {
	headers, _ := metadata.FromIncomingContext(stream.Context())
	return strings.Join(headers.Get(name), ",")
}

func respond(method protoreflect.Name, n note, stream grpc.ServerStream) error {
	switch method {
	case "Fail":
		return status.Error(codes.Code(n.count()), n.text())
	case "Header":
		n.setText(header(stream, n.text()))
	case "Hang":
		<-stream.Context().Done()
		fmt.Println("ended", n.text())
		return stream.Context().Err()
	case "Repeat": // Without end if the count is negative.
		for i := int64(1); i != n.count(); i++ {
			if err := stream.SendMsg(n.Message); err != nil {
				fmt.Println("ended Repeat")
				return err
			} else if i == 400 {
				fmt.Println("sent 400")
			}
		}
	}
	return stream.SendMsg(n.Message)
}

func handler(method protoreflect.MethodDescriptor) grpc.StreamHandler {
	return func(_ interface{}, stream grpc.ServerStream) error {
		client, _ := peer.FromContext(stream.Context())
		fmt.Println("called", method.Name(), client.Addr)
		for joined := ""; ; {
			n := note{dynamicpb.NewMessage(method.Input())}
			err := stream.RecvMsg(n.Message)
			if err == io.EOF && method.Name() == "Join" {
				n.setText(joined)
				return stream.SendMsg(n.Message)
			} else if err == io.EOF {
				return nil
			} else if err == nil && method.Name() == "Join" {
				joined += n.text()
			} else if err == nil {
				err = respond(method.Name(), n, stream)
			}
			if err != nil || !method.IsStreamingClient() {
				return err
			}
		}
	}
}

// Debian's gRPC has only v1alpha, whose messages are the same. Unlike it, this sends one file per
// response, and none of Google's own.
func reflectV1(_ interface{}, stream grpc.ServerStream) error {
	for {
		request, response := &rpb.ServerReflectionRequest{}, &rpb.ServerReflectionResponse{}
		if stream.RecvMsg(request) != nil {
			return nil
		}
		file, _ := files.FindFileByPath(request.GetFileByFilename())
		if found, err := files.FindDescriptorByName(protoreflect.FullName(request.GetFileContainingSymbol())); err == nil {
			file = found.ParentFile()
		}
		response.MessageResponse = &rpb.ServerReflectionResponse_ErrorResponse{
			ErrorResponse: &rpb.ErrorResponse{ErrorCode: int32(codes.NotFound)}}
		if file != nil && file.Package() != "google.protobuf" {
			encoded := must(proto.Marshal(protodesc.ToFileDescriptorProto(file)))
			response.MessageResponse = &rpb.ServerReflectionResponse_FileDescriptorResponse{
				FileDescriptorResponse: &rpb.FileDescriptorResponse{FileDescriptorProto: [][]byte{encoded}}}
		}
		if err := stream.SendMsg(response); err != nil {
			return err
		}
	}
}

func authorize(server interface{}, stream grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	if given := header(stream, "authorization"); given != *token {
		return status.Errorf(codes.Unauthenticated, "unknown token %s", strings.TrimPrefix(given, "Bearer "))
	}
	return next(server, stream)
}

func transport() grpc.ServerOption {
	if *certificate == "" {
		return grpc.EmptyServerOption{}
	}
	config := &tls.Config{Certificates: []tls.Certificate{must(tls.LoadX509KeyPair(*certificate+".pem", *certificate+"-key.pem"))}}
	if *clientCA != "" {
		config.ClientAuth, config.ClientCAs = tls.RequireAndVerifyClientCert, x509.NewCertPool()
		config.ClientCAs.AppendCertsFromPEM(must(os.ReadFile(*clientCA)))
	}
	return grpc.Creds(credentials.NewTLS(config))
}

func register(server *grpc.Server, file protoreflect.FileDescriptor) {
	for i := 0; i < file.Services().Len(); i++ {
		service := file.Services().Get(i)
		description := &grpc.ServiceDesc{ServiceName: string(service.FullName()), Metadata: file.Path()}
		for j := 0; j < service.Methods().Len(); j++ {
			method := service.Methods().Get(j)
			description.Streams = append(description.Streams, grpc.StreamDesc{
				StreamName: string(method.Name()), Handler: handler(method),
				ClientStreams: method.IsStreamingClient(), ServerStreams: method.IsStreamingServer()})
		}
		server.RegisterService(description, nil)
	}
}

func main() {
	flag.Parse()
	server := grpc.NewServer(transport(), grpc.StreamInterceptor(authorize))
	set := &descriptorpb.FileDescriptorSet{}
	must(0, proto.Unmarshal(must(os.ReadFile(*protoset)), set))
	for _, encoded := range set.File {
		if _, err := files.FindFileByPath(encoded.GetName()); err != nil {
			file := must(protodesc.NewFile(encoded, files))
			must(0, files.RegisterFile(file))
			register(server, file)
		}
	}
	if *version == "v1alpha" {
		reflection.Register(server)
	} else if *version == "v1" {
		server.RegisterService(&grpc.ServiceDesc{ServiceName: "grpc.reflection.v1.ServerReflection", Streams: []grpc.StreamDesc{
			{StreamName: "ServerReflectionInfo", Handler: reflectV1, ClientStreams: true, ServerStreams: true}}}, nil)
	}
	listener := must(net.Listen("tcp", *address))
	fmt.Println("listening", listener.Addr())
	must(0, server.Serve(listener))
}
