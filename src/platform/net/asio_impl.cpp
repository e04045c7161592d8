// The one place where the bodies of Asio and Beast are compiled (see cmake/Dependencies.cmake).
#include <boost/asio/impl/src.hpp>

// Of boost/beast/src.hpp, only the HTTP parser is needed.
#include <boost/beast/core/impl/string.ipp>
#include <boost/beast/http/detail/basic_parser.ipp>
#include <boost/beast/http/detail/rfc7230.ipp>
#include <boost/beast/http/impl/basic_parser.ipp>
#include <boost/beast/http/impl/error.ipp>
#include <boost/beast/http/impl/field.ipp>
#include <boost/beast/http/impl/rfc7230.ipp>
#include <boost/beast/http/impl/status.ipp>
#include <boost/beast/http/impl/verb.ipp>

template class boost::beast::http::basic_parser<true>;
template class boost::beast::http::basic_parser<false>;
