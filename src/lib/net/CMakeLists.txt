dkron_library(net DEPS dkron_base Boost::headers PkgConfig::CURL PkgConfig::OPENSSL_ PkgConfig::ZLIB)
dkron_test(net DEPS dkron_net PkgConfig::OPENSSL_)
