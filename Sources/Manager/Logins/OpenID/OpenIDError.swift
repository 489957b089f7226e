package import HTTP
import Platform

/// Why a login through the OpenID provider has failed. The message contains no token.
package struct OpenIDError: HTTPErrorConvertible, Sendable, Equatable, CustomStringConvertible {
    package let description: String

    package var httpError: HTTPError { HTTPError(.forbidden, description) }

    init(_ description: String) { self.description = description }

    /// The provider's text as a message may show it.
    static func shown(_ text: String?) -> String { Terminal.harmless(String((text ?? "").prefix(200))) }
}
