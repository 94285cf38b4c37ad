/// The version of all programs and packages. Scripts read it from `stoat --version`.
package let stoatVersion = "0.6.0"
