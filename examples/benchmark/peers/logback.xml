<!-- The other libraries log too much for a measurement. Their errors appear in the result line. -->
<configuration><root level="OFF"/></configuration>
